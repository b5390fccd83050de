package runner_test

import (
	"context"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Without watchdogs, the orphans of a job and of its health check all become children of this program. The tests in
// this file use an orphan without the job's marker, like a daemon that has overwritten its environment with a title.

// startCheck starts a health check without a watchdog. It runs until stop is called.
func startCheck(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	command := runner.Command{Stdin: probe.NoInput{}, Survivors: runner.SurvivorsKill, NoGuard: true, IgnoreSignals: true}
	check := start(t, ctx, "echo started; exec sleep 1000", command, nil)
	check.line()

	return func() {
		cancel()
		_, err := check.wait()
		require.ErrorIs(t, err, context.Canceled, "Run of the check")
	}
}

// readDaemon reads a daemon's PID from the job's output. Unlike runningCommand.pid, it opens no pidfd, which would make
// the runner leave the daemon alone.
func readDaemon(job *runningCommand) int {
	pid := must.Get(strconv.Atoi(job.line()))(job.t)
	job.t.Cleanup(func() {
		if isAlive(job.t, pid) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited by now
		}
	})
	return pid
}

func TestJobKeepsItsDaemonDuringACheck(t *testing.T) {
	defer startCheck(t)()

	ctx, cancel := context.WithCancel(t.Context())
	job := start(t, ctx, detachedProcess+"exec sleep 1000", runner.Command{Grace: time.Hour, NoGuard: true}, nil)
	daemon := readDaemon(job)

	cancel()
	job.wait()
	assert.True(t, isGone(t, strconv.Itoa(daemon)), "the job's daemon must have exited when Run returns")
}

func TestCheckSparesTheDaemonOfAFinishedJob(t *testing.T) {
	stopCheck := startCheck(t)

	const script = `env -i setsid -f sh -c 'echo $$; exec sleep 1000 >&- 2>&-' | cat`
	job := start(t, t.Context(), script, runner.Command{Survivors: runner.SurvivorsLeave, NoGuard: true}, nil)
	daemon := readDaemon(job)
	_, err := job.wait()
	require.NoError(t, err, "Run of the job")

	stopCheck()
	assert.True(t, isAlive(t, daemon), "the job's daemon must still run after the check")
}
