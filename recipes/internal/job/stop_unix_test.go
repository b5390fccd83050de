//go:build unix

package job

import (
	"testing"

	"github.com/zooctl/zooctl/recipes/runner"
)

func TestJobKilledBySIGKILLDuringWorkerShutdownCountsAsFailed(t *testing.T) {
	t.Parallel()

	stopping := make(chan struct{})
	close(stopping)
	ctx, release := WithStopDetector(t.Context(), stopping)
	defer release()
	stopDetectorOf(ctx).signalled = true // the stop signal has reached all of the worker's processes

	for script, want := range map[string]Verdict{"exit 1": Interrupted, "kill -9 $$": Failed, "exit 137": Failed} {
		attempt := Attempt{Command: runner.Command{Argv: []string{"sh", "-c", script}, IgnoreSignals: true, NoGuard: true}}
		if got := attempt.Run(ctx); got.Verdict != want {
			t.Errorf("%q: verdict = %d (%s), want %d", script, got.Verdict, got.Why, want)
		}
	}
}
