//go:build unix

package runner_test

import (
	"context"
	"io"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The test kills a lock holder that is running a shell script. The shell must get exactly one SIGTERM. That signal must
// arrive before the script's current command exits, or the shell would start the next command.
func TestShellScriptStopsWhenLockHolderIsKilled(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for round := range 5 {
		t.Run(strconv.Itoa(round), func(t *testing.T) {
			h := startHolder(t, `trap 'echo stopped; sleep 0.05; exit' TERM; sleep 1000 & echo $!; wait; echo next step`, envLongGrace+"=1")
			pids := h.pids(t, 1)

			require.NoError(t, h.Process.Kill())
			h.assertExitBeforeRelease(t, pids)

			printed, err := io.ReadAll(h.lines)
			assert.NoError(t, err, "ReadAll")
			assert.Equal(t, "stopped\n", string(printed), "output of the script")
		})
	}
}

func TestCommandCanBeCancelledWhileItsParentProcessIsSuspended(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	k := start(t, ctx, "kill -STOP $PPID; echo stopped; exec sleep 1000", runner.Command{}, nil)
	k.expect("stopped")
	cancel()
	o, _ := k.wait()
	assert.Equal(t, syscall.SIGTERM, o.Signal, "signal that terminated the command")
}

// The command sends SIGTERM to its parent, the process that supervises it. The parent must forward the signal to the
// command, and Run must pass the signal to the Command.Interrupted callback.
func TestSupervisorProcessForwardsSIGTERMToCommand(t *testing.T) {
	var got syscall.Signal
	k := start(t, t.Context(), "kill $PPID; exec sleep 1000", runner.Command{Interrupted: func(s syscall.Signal) { got = s }}, nil)
	o, err := k.wait()
	assert.Equal(t, syscall.SIGTERM, o.Signal, "signal that terminated the command")
	assert.NoError(t, err, "Run")
	assert.Equal(t, syscall.SIGTERM, got, "signal passed to Interrupted")
}
