//go:build unix

package job

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
		attempt := Attempt{Command: shellCommand(script)}
		if got := attempt.Run(ctx); got.Verdict != want {
			t.Errorf("%q: verdict = %d (%s), want %d", script, got.Verdict, got.Why, want)
		}
	}
}

// The job signals the sentinel and exits with code 0 at once, before the worker has been asked to stop.
func TestSuccessDoesNotCountIfStopSignalReachedJob(t *testing.T) {
	t.Parallel()

	for _, signal := range []string{"TERM", "INT", "QUIT"} {
		stopping := make(chan struct{})
		ctx, release := WithStopDetector(t.Context(), stopping)
		defer release()
		d := stopDetectorOf(ctx)
		d.ensureSentinel()
		require.True(t, d.sentinel.IsUnsignalled(), "the sentinel must answer before the signal")

		cmd := shellCommand(fmt.Sprintf("kill -%s %d", signal, d.sentinel.PID))
		cmd.OnStart = func() func(bool, error) {
			return func(bool, error) { time.AfterFunc(50*time.Millisecond, func() { close(stopping) }) }
		}
		assert.Equal(t, Interrupted, Attempt{Command: cmd}.Run(ctx).Verdict, "verdict after SIG%s", signal)
	}
}

func TestSuccessCountsIfOnlyWorkerIsStopped(t *testing.T) {
	t.Parallel()

	stopping := make(chan struct{})
	close(stopping)
	ctx, release := WithStopDetector(t.Context(), stopping)
	defer release()

	assert.Equal(t, Done, Attempt{Command: shellCommand("true")}.Run(ctx).Verdict, "verdict")
}

func TestSuccessCountsIfOnlySentinelIsSignalled(t *testing.T) {
	t.Parallel()

	for _, signal := range []string{"TERM", "STOP"} {
		ctx, release := WithStopDetector(t.Context(), make(chan struct{}))
		defer release()
		d := stopDetectorOf(ctx)
		d.ensureSentinel()

		cmd := shellCommand(fmt.Sprintf("kill -%s %d", signal, d.sentinel.PID))
		assert.Equal(t, Done, Attempt{Command: cmd}.Run(ctx).Verdict, "verdict after SIG%s", signal)
	}
}

// A log rotation may send SIGUSR1 to every process of a unit, long before the worker is stopped.
func TestReloadSignalNeitherHidesNorImitatesStopSignal(t *testing.T) {
	t.Parallel()

	for _, reload := range []syscall.Signal{syscall.SIGUSR1, syscall.SIGUSR2} {
		for script, want := range map[string]Verdict{": %d": Done, "kill -TERM %d": Interrupted} {
			stopping := make(chan struct{})
			ctx, release := WithStopDetector(t.Context(), stopping)
			defer release()
			d := stopDetectorOf(ctx)
			d.ensureSentinel()
			require.True(t, d.sentinel.IsUnsignalled(), "the sentinel must answer before the signal")
			require.NoError(t, syscall.Kill(d.sentinel.PID, reload), "signal the sentinel")

			close(stopping)
			cmd := shellCommand(fmt.Sprintf(script, d.sentinel.PID))
			assert.Equal(t, want, Attempt{Command: cmd}.Run(ctx).Verdict, "verdict of %q after signal %q", script, reload)
		}
	}
}

func TestOrdinaryAttemptsShareOneSentinel(t *testing.T) {
	t.Parallel()

	ctx, release := WithStopDetector(t.Context(), make(chan struct{}))
	defer release()
	d := stopDetectorOf(ctx)
	d.ensureSentinel()
	first := d.sentinel

	for _, script := range []string{"true", "false"} {
		Attempt{Command: shellCommand(script)}.Run(ctx)
		assert.Same(t, first, d.sentinel, "sentinel after %q", script)
	}
}

func shellCommand(script string) runner.Command {
	return runner.Command{Argv: []string{"sh", "-c", script}, IgnoreSignals: true, NoGuard: true}
}
