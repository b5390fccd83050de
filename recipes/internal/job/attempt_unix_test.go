//go:build unix

package job_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/runner"
)

func shell(script string) runner.Command {
	return runner.Command{Argv: []string{"sh", "-c", script, "sh", "{}"}, IgnoreSignals: true, NoGuard: true}
}

type lostLease struct{ lost chan struct{} }

func (lostLease) Deadline() time.Time     { return time.Time{} }
func (l lostLease) Lost() <-chan struct{} { return l.lost }
func (lostLease) Err() error              { return runner.ErrUnconfirmed }

func TestExitCodeDeterminesWhetherJobIsDoneFailedOrRetried(t *testing.T) {
	t.Parallel()

	lost := lostLease{make(chan struct{})}
	close(lost.lost)
	for _, c := range []struct {
		attempt job.Attempt
		verdict job.Verdict
		why     string
	}{
		{job.Attempt{Command: shell("exit 0")}, job.Done, ""},
		{job.Attempt{Command: shell("exit 75")}, job.RetryLater, "exit code 75"},
		{job.Attempt{Command: shell("exit 65")}, job.BadInput, "exit code 65"},
		{job.Attempt{Command: shell("exit 127")}, job.Failed, "exit code 127"},
		{job.Attempt{Command: shell("kill -9 $$")}, job.Failed, "signal: killed"},
		{job.Attempt{Command: shell("exec sleep 60"), Limit: 50 * time.Millisecond}, job.Failed, "longer than 50ms"},
		{job.Attempt{Command: shell(""), Item: &runner.Item{Data: []byte{0}}, Placeholder: "{}"}, job.BadInput, "contains a NUL"},
		{job.Attempt{Command: shell(""), Lease: lost}, job.LeaseLost, "lost"},
		{job.Attempt{Command: runner.Command{Argv: []string{"./missing"}}}, job.WorkerFault, "command not found"},
	} {
		r := c.attempt.Run(t.Context())
		assert.Equal(t, c.verdict, r.Verdict, "%q: verdict", c.attempt.Command.Argv)
		assert.Contains(t, r.Why, c.why, "%q: failure reason", c.attempt.Command.Argv)
		assert.Equal(t, c.verdict == job.Done, r.Code == 0, "%q: the exit code (%v) must be 0 exactly on success", c.attempt.Command.Argv, r.Code)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := (job.Attempt{Command: shell("exec sleep 60")}).Run(ctx)
	assert.Equal(t, job.Cancelled, r.Verdict, "verdict with a canceled context")
}

func TestCommandReceivesAttemptNumberAndLockDetailsInEnvironment(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	attempt := job.Attempt{
		Command: shell(`echo "$(cat) $1 $ZOOCTL_ITEM $ZOOCTL_TRY $ZOOCTL_LOCK_PATH $ZOOCTL_LOCK_NODE $ZOOCTL_FENCE $ZOOCTL_FENCE_NODES $OWN"`),
		Item:    &runner.Item{Data: []byte("x")}, Placeholder: "{}", KeepStdin: true, Number: 2,
		Lock: job.Lock{Path: "/l", Node: "/l/n", Fence: 7}, FenceNodes: []string{"/w"}, Env: []string{"OWN=own"},
	}
	attempt.Command.Stdout = &out
	r := attempt.Run(t.Context())
	assert.Equal(t, job.Done, r.Verdict, "verdict")
	assert.Equal(t, "x x x 2 /l /l/n 7 /w own\n", out.String(), "output")
}

func TestBackoffDoublesUpToMaximum(t *testing.T) {
	t.Parallel()
	p := job.Backoff{First: time.Second, Longest: 5 * time.Second}
	for n, want := range map[int]time.Duration{1: time.Second, 2: 2 * time.Second, 3: 4 * time.Second, 4: 5 * time.Second, 1000: 5 * time.Second} {
		got := p.DelayAfter(n)
		assert.LessOrEqual(t, got, want, "DelayAfter(%v)", n)
		assert.GreaterOrEqual(t, got, want*3/4, "DelayAfter(%v)", n)
	}
}
