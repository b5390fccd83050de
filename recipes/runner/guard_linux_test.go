package runner_test

import (
	"io"
	"strconv"
	"testing"
)

// TestScriptOfAKilledProgramStartsNoFurtherStep: the script gets SIGTERM before the step that it waits for. The
// guard races with the kernel, so this takes many rounds. The kernel repeats the signal as the threads of the program
// end, so the script takes only the first.
func TestScriptOfAKilledProgramStartsNoFurtherStep(t *testing.T) {
	t.Parallel()
	for round := range 20 {
		t.Run(strconv.Itoa(round), func(t *testing.T) {
			h := hold(t, `trap 'trap "" TERM; echo stopped; exit' TERM; sleep 1000 & echo $!; wait; echo next step`)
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
