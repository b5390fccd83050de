//go:build unix

package runner_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/runner"
)

// TestCommandEndsBeforeItsLease: a command that ends when it is told so has its grace, one that
// does not is gone before another client can have the lock.
func TestCommandEndsBeforeItsLease(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	t.Run("obeys", func(t *testing.T) {
		l := &pledge{lost: make(chan struct{}), err: errTest}
		k := start(t, t.Context(), `trap "echo got; exit 4" TERM; echo ready; while :; do sleep 0.01; done`, runner.Command{Grace: time.Hour}, l)
		k.expect("ready")
		close(l.lost)
		k.expect("got")
		if o, err := k.wait(); o != (runner.Outcome{Code: 4, Lost: true, LostErr: errTest}) || err != nil {
			t.Errorf("%+v %v", o, err)
		}
	})
	t.Run("ignores", func(t *testing.T) {
		l := &pledge{deadline: time.Now().Add(3 * time.Second), lost: make(chan struct{}), err: errTest}
		k := start(t, t.Context(), `trap "" TERM; sleep 1000 & echo $!; wait`, runner.Command{Grace: time.Hour}, l)
		pid := k.line()
		close(l.lost)
		o, err := k.wait()
		t.Logf("the group was gone %v before the deadline of its lease", time.Until(l.deadline)) // without it, in an hour
		if !isGone(t, pid) {
			t.Errorf("process %s is still there", pid)
		}
		o.Overdue = false // it depends on how long the kill takes
		if o != (runner.Outcome{Code: 137, Signal: syscall.SIGKILL, Lost: true, LostErr: errTest}) || err != nil {
			t.Errorf("%+v %v", o, err)
		}
	})
	t.Run("grace before deadline", func(t *testing.T) {
		l := &pledge{deadline: time.Now().Add(time.Hour), lost: make(chan struct{}), err: errTest}
		k := start(t, t.Context(), `trap "" TERM; echo ready; while :; do sleep 0.01; done`, runner.Command{Grace: 50 * time.Millisecond}, l)
		k.expect("ready")
		close(l.lost)
		if o, err := k.wait(); o.Signal != syscall.SIGKILL || !o.Lost || err != nil {
			t.Errorf("%+v %v", o, err)
		}
	})
}

// TestUnconfirmedLeaseEndsTheCommand: when no server can be reached, the command is gone by the deadline of its lease,
// however long the retries go on: a lease that no server confirms, and that does not say so,
// ends the command all the same.
func TestUnconfirmedLeaseEndsTheCommand(t *testing.T) {
	t.Parallel()
	l := &pledge{deadline: time.Now().Add(2 * time.Second), lost: make(chan struct{})}
	k := start(t, t.Context(), `echo ready; while :; do sleep 0.01; done`, runner.Command{Grace: time.Hour}, l)
	k.expect("ready")
	o, err := k.wait()
	t.Logf("the group was gone %v before the deadline of its lease", time.Until(l.deadline)) // without it, never
	if !o.Lost || !errors.Is(o.LostErr, runner.ErrUnconfirmed) || o.Signal == 0 || err != nil {
		t.Errorf("%+v %v", o, err)
	}
}

// TestNoLeaseNoStart: nothing is started under a lease that is over.
func TestNoLeaseNoStart(t *testing.T) {
	t.Parallel()
	closed := make(chan struct{})
	close(closed)
	for name, l := range map[string]*pledge{
		"lost": {lost: closed, err: errTest},
		"old":  {deadline: time.Now(), lost: make(chan struct{})},
	} {
		mark := filepath.Join(t.TempDir(), "started")
		o, err := runner.Run(t.Context(), runner.Command{Argv: []string{"touch", mark}}, l)
		if !errors.Is(err, runner.ErrNoLease) || o != (runner.Outcome{}) {
			t.Errorf("%s: %+v %v", name, o, err)
		}
		if _, err := os.Stat(mark); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: the command was started (%v)", name, err)
		}
	}
}

// shrinking is a lease that turns out to have ended long ago, as after a stop of this program.
type shrinking struct{ pledge }

func (l *shrinking) Deadline() time.Time {
	select {
	case <-l.lost:
		return l.deadline.Add(-2 * time.Hour)
	default:
		return l.deadline
	}
}

func TestOutcomeSaysWhetherTheJobHasEndedInTime(t *testing.T) {
	t.Parallel()
	for _, late := range []bool{false, true} {
		l := &shrinking{pledge{deadline: time.Now().Add(time.Hour), lost: make(chan struct{}), err: errTest}}
		var held runner.Lease = &l.pledge
		if late {
			held = l
		}
		k := start(t, t.Context(), `echo ready; exec sleep 1000`, runner.Command{}, held)
		k.expect("ready")
		close(l.lost)
		if o, err := k.wait(); !o.Lost || o.Overdue != late || err != nil {
			t.Errorf("late: %v; %+v %v", late, o, err)
		}
	}
}
