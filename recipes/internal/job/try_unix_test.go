//go:build unix

package job_test

import (
	"context"
	"strings"
	"testing"
	"time"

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

func TestEndOfTheCommandDecidesTheVerdict(t *testing.T) {
	t.Parallel()
	lost := lostLease{make(chan struct{})}
	close(lost.lost)
	for _, c := range []struct {
		try     job.Attempt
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
		r := c.try.Run(t.Context())
		if r.Verdict != c.verdict || !strings.Contains(r.Why, c.why) || (r.Code == 0) != (c.verdict == job.Done) {
			t.Errorf("%q: %+v, want the verdict %d with %q", c.try.Command.Argv, r, c.verdict, c.why)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r := (job.Attempt{Command: shell("exec sleep 60")}).Run(ctx); r.Verdict != job.Cancelled {
		t.Errorf("with a context that has ended: %+v", r)
	}
}

func TestCommandFindsItsTryInTheEnvironment(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	try := job.Attempt{
		Command: shell(`echo "$(cat) $1 $ZOOCTL_ITEM $ZOOCTL_TRY $ZOOCTL_LOCK_PATH $ZOOCTL_LOCK_NODE $ZOOCTL_FENCE $ZOOCTL_FENCE_NODES $OWN"`),
		Item:    &runner.Item{Data: []byte("x")}, Placeholder: "{}", Number: 2,
		Lock: job.Lock{Path: "/l", Node: "/l/n", Fence: 7}, FenceNodes: []string{"/w"}, Env: []string{"OWN=own"},
	}
	try.Command.Stdout = &out
	if r := try.Run(t.Context()); r.Verdict != job.Done || out.String() != "x x x 2 /l /l/n 7 /w own\n" {
		t.Errorf("%+v: %q", r, out.String())
	}
}

func TestPausesDoubleUpToTheLongest(t *testing.T) {
	t.Parallel()
	p := job.Backoff{First: time.Second, Longest: 5 * time.Second}
	for n, want := range map[int]time.Duration{1: time.Second, 2: 2 * time.Second, 3: 4 * time.Second, 4: 5 * time.Second, 1000: 5 * time.Second} {
		if got := p.DelayAfter(n); got > want || got < want*3/4 {
			t.Errorf("after try %d: %v, want a little less than %v", n, got, want)
		}
	}
}
