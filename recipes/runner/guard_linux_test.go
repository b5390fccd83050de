package runner_test

import (
	"io"
	"strconv"
	"testing"
)

// TestScriptOfAKilledProgramStartsNoFurtherStep: the script gets one SIGTERM, and has it before its step ends.
func TestScriptOfAKilledProgramStartsNoFurtherStep(t *testing.T) {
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
