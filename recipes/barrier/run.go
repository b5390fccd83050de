package barrier

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Run runs a command while m is in the barrier, leaves the barrier, and returns when all members have left.
// If timeout is not 0, Run waits at most that long for the other members and then fails with
// [recipes.ErrWaitTimeout].
//
// m leaves even if the command fails, so that the other members can finish. A failed command's exit code
// takes precedence over a wait timeout. If the session is lost, Run terminates the command and reports the
// loss in the Outcome. A loss during the final wait is reported in the same way. After m has left, Run fails with
// [runner.ErrNoLease].
func (m *Member) Run(ctx context.Context, cmd runner.Command, timeout time.Duration) (runner.Outcome, error) {
	if m.node == "" {
		return runner.Outcome{}, errtext.New(runner.ErrNoLease, "the member has already left the barrier")
	}

	round, stop := m.watchVerdict(ctx)
	defer stop()

	interrupted, callerHook := false, cmd.Interrupted
	cmd.Interrupted = func(s syscall.Signal) {
		interrupted = true
		if callerHook != nil {
			callerHook(s)
		}
	}

	if cmd.Env == nil {
		cmd.Env = os.Environ()
	}
	cmd.Env = lockenv.AddTo(cmd.Env, lockenv.BarrierVariable, m.node)

	held := lease.Keep(m.conn, m.node, 0)
	o, err := runner.Run(round, cmd, held)
	held.Stop()

	// Report the loss in the Outcome, because this error would make the caller re-enter the barrier.
	if errors.Is(err, ops.ErrSessionExpired) && m.isHalting() {
		o.Lost, o.LostErr = true, err
		return o, nil
	}
	if err != nil && m.isHalting() && m.conn.Connected() {
		// The supervisors may not have read this member's znode yet, and would then not miss it.
		reporting, cancel := context.WithTimeout(round, time.Second)
		_ = m.writeVerdict(reporting, displayName(m.id)+leftEarly)
		cancel()
	}
	if err != nil || o.Lost {
		m.withdraw(ctx)
		return o, err
	}

	ctx, cancel := await.WithOptionalTimeout(ctx, timeout, errtext.New(recipes.ErrWaitTimeout, "the other members have not finished in time"))
	defer cancel()
	ctx = cleanup.WithDeadlineOf(ctx)
	if err = m.publishAndAwaitVerdict(ctx, round, m.failureVerdict(o, interrupted)); err == nil {
		err = m.Leave(ctx)
	} else {
		m.withdraw(ctx)
	}

	switch {
	case errors.Is(err, ops.ErrSessionExpired):
		o.Lost, o.LostErr = true, err
		return o, nil
	case errors.Is(err, recipes.ErrWaitTimeout) && o.Code != 0:
		return o, nil
	}
	return o, err
}
