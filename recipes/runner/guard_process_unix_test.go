//go:build unix

package runner_test

import (
	"context"
	"io"
	"strconv"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/runner"
)

// TestScriptOfAKilledProgramStartsNoFurtherStep: the script gets one SIGTERM, and has it before its step ends.
func TestScriptOfAKilledProgramStartsNoFurtherStep(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for round := range 5 {
		t.Run(strconv.Itoa(round), func(t *testing.T) {
			h := hold(t, `trap 'echo stopped; sleep 0.05; exit' TERM; sleep 1000 & echo $!; wait; echo next step`)
			pids := h.pids(t, 1)
			if err := h.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			h.freed(t, pids)
			if said, err := io.ReadAll(h.lines); err != nil || string(said) != "stopped\n" {
				t.Errorf("the script says %q, %v", said, err)
			}
		})
	}
}

func TestStoppedGuardStillEndsItsJob(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	k := start(t, ctx, "kill -STOP $PPID; echo stopped; exec sleep 1000", runner.Command{}, nil)
	k.expect("stopped")
	cancel()
	if o, _ := k.wait(); o.Signal != syscall.SIGTERM {
		t.Errorf("%+v", o)
	}
}

func TestSignalToTheParentReachesTheHolder(t *testing.T) {
	var got syscall.Signal
	k := start(t, t.Context(), "kill $PPID; exec sleep 1000", runner.Command{Interrupted: func(s syscall.Signal) { got = s }}, nil)
	if o, err := k.wait(); o.Signal != syscall.SIGTERM || err != nil || got != syscall.SIGTERM {
		t.Errorf("%+v %v, interrupted by %v", o, err, got)
	}
}
