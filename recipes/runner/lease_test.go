//go:build unix

package runner_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/runner"
)

// TestLostLeaseTerminatesCommand checks that a command gets SIGTERM when its lease is lost, and SIGKILL after the
// grace period.
func TestLostLeaseTerminatesCommand(t *testing.T) {
	t.Parallel()

	t.Run("command handles SIGTERM", func(t *testing.T) {
		l := &fakeLease{lost: make(chan struct{}), err: errTest}
		k := start(t, t.Context(), `trap "echo got; exit 4" TERM; echo ready; while :; do sleep 0.01; done`, runner.Command{Grace: time.Hour}, l)
		k.expect("ready")

		close(l.lost)
		k.expect("got")
		o, err := k.wait()

		assert.Equal(t, runner.Outcome{Code: 4, Lost: true, LostErr: errTest}, o, "outcome of the command")
		assert.NoError(t, err, "Run")
		assert.ErrorIs(t, o.LostErr, errTest, "reason for the loss of the lease")
	})

	t.Run("command ignores SIGTERM", func(t *testing.T) {
		l := &fakeLease{deadline: time.Now().Add(time.Hour), lost: make(chan struct{}), err: errTest}
		k := start(t, t.Context(), `trap "" TERM; echo ready; while :; do sleep 0.01; done`, runner.Command{Grace: 50 * time.Millisecond}, l)
		k.expect("ready")

		close(l.lost)
		o, err := k.wait()

		assert.Equal(t, syscall.SIGKILL, o.Signal, "signal that terminated the command")
		assert.True(t, o.Lost, "the outcome must report the lost lease")
		assert.NoError(t, err, "Run")
	})
}

// The grace period between SIGTERM and SIGKILL is one hour, but SIGKILL must be sent by the lease deadline.
func TestCommandThatIgnoresSIGTERMIsKilledWhenLeaseExpires(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	l := &fakeLease{deadline: time.Now().Add(3 * time.Second), lost: make(chan struct{}), err: errTest}
	k := start(t, t.Context(), `trap "" TERM; sleep 1000 & echo $!; wait`, runner.Command{Grace: time.Hour}, l)
	pid := k.line()

	close(l.lost)
	o, err := k.wait()
	t.Logf("the process group exited %v before the lease deadline", time.Until(l.deadline))

	assert.True(t, isGone(t, pid), "process %s must have exited", pid)
	o.Overdue = false // ignore this field, which depends on how long the kill takes
	assert.Equal(t, runner.Outcome{Code: 137, Signal: syscall.SIGKILL, Lost: true, LostErr: errTest}, o, "outcome of the command")
	assert.ErrorIs(t, o.LostErr, errTest, "reason for the loss of the lease")
	assert.NoError(t, err, "Run")
}

// TestCommandIsTerminatedAtLeaseDeadline checks that the command is terminated when the lease deadline arrives,
// even if the lease never closes its Lost channel.
func TestCommandIsTerminatedAtLeaseDeadline(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	l := &fakeLease{deadline: time.Now().Add(2 * time.Second), lost: make(chan struct{})}
	k := start(t, t.Context(), `echo ready; while :; do sleep 0.01; done`, runner.Command{Grace: time.Hour}, l)
	k.expect("ready")

	o, err := k.wait()
	t.Logf("the process group exited %v before the lease deadline", time.Until(l.deadline))
	assert.True(t, o.Lost, "the outcome must report the lost lease")
	assert.ErrorIs(t, o.LostErr, runner.ErrUnconfirmed, "reason for the loss of the lease")
	assert.NotZero(t, o.Signal, "signal that terminated the command")
	assert.NoError(t, err, "Run")
}

func TestCommandDoesNotStartUnderLostOrExpiredLease(t *testing.T) {
	t.Parallel()

	closed := make(chan struct{})
	close(closed)
	for name, l := range map[string]*fakeLease{
		"lost":    {lost: closed, err: errTest},
		"expired": {deadline: time.Now(), lost: make(chan struct{})},
	} {
		mark := filepath.Join(t.TempDir(), "started")
		o, err := runner.Run(t.Context(), runner.Command{Argv: []string{"touch", mark}}, l)
		assert.ErrorIs(t, err, runner.ErrNoLease, "%v lease: Run", name)
		assert.Equal(t, runner.Outcome{}, o, "%v lease: outcome of the command", name)
		_, err = os.Stat(mark)
		assert.ErrorIs(t, err, os.ErrNotExist, "%v lease: the command must not create its file", name)
	}
}

// overdueLease is a fake lease that reports a deadline in the past once the lease is lost. It simulates a process that
// was suspended and noticed the loss too late.
type overdueLease struct{ fakeLease }

func (l *overdueLease) Deadline() time.Time {
	select {
	case <-l.lost:
		return l.deadline.Add(-2 * time.Hour)
	default:
		return l.deadline
	}
}

func TestRunReportsWhetherCommandWasRunningAfterItsLeaseExpired(t *testing.T) {
	t.Parallel()
	for _, late := range []bool{false, true} {
		l := &overdueLease{fakeLease{deadline: time.Now().Add(time.Hour), lost: make(chan struct{}), err: errTest}}
		var held runner.Lease = &l.fakeLease
		if late {
			held = l
		}

		k := start(t, t.Context(), `echo ready; exec sleep 1000`, runner.Command{}, held)
		k.expect("ready")

		close(l.lost)
		o, err := k.wait()

		assert.True(t, o.Lost, "late = %v: the outcome must report the lost lease", late)
		assert.Equal(t, late, o.Overdue, "late = %v: Overdue", late)
		assert.NoError(t, err, "late = %v: Run", late)
	}
}
