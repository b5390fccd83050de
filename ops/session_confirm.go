package ops

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops/wire"
)

// confirmations tracks how much of the session timeout may have elapsed on the servers.
type confirmations struct {
	leasetime.Ledger
	observersCheckedOn atomic.Pointer[zkTransport] // the connection on which findObservers last succeeded
}

// Elapsed returns an upper bound on how much of the session timeout has elapsed on the servers. The session
// cannot expire before the remainder has passed. Only acknowledged writes reduce the value; see
// [Conn.Confirm]. It includes time during which the machine was suspended.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) Elapsed() time.Duration { return MonotonicNow() - c.confirmed.Since() }

// SuspectAfter returns the threshold of [Conn.Elapsed] at which the servers may have lost contact with the
// session. It is half the session timeout, or three quarters if the ensemble has observers. A session that is
// confirmed every eighth of its timeout stays below the threshold.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) SuspectAfter() time.Duration { return c.confirmed.Budget().SuspectAfter() }

// Steady reports whether the session has its full safety margin: [Conn.Elapsed] is as low as is normal for a
// lock holder on healthy servers, and will stay low if [Conn.Confirm] is called on schedule.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) Steady() bool { return c.confirmed.Steady(MonotonicNow()) }

// ConfirmIn returns the time until [Conn.Confirm] is due. It is negative if that time has passed.
//
// Most programs want package recipes/lease, which is built on it.
func (c *Conn) ConfirmIn() time.Duration {
	now := MonotonicNow()
	return c.confirmed.Due(now) - now
}

// Confirm sends a heartbeat: a transaction in which a quorum checks that the given znodes exist. Success also
// proves that the session is alive, and reduces [Conn.Elapsed]. It fails with [ErrNoNode] if a znode is
// missing.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) Confirm(ctx context.Context, nodes ...string) error {
	if c.Elapsed() >= (leasetime.Budget{Timeout: c.SessionTimeout()}).ReportDelay() { // below that, observers make no difference
		c.findObservers(ctx)
	}
	checks := make([]wire.MultiOp, len(nodes))
	for i, n := range nodes {
		checks[i] = CheckOp(n, Any)
	}
	_, err := c.Multi(ctx, checks)
	return err
}

// findObservers reads whether the ensemble has observers, once for each connection, because servers may be
// added. If the list cannot be read, it assumes that there are some.
func (c *Conn) findObservers(ctx context.Context) {
	c.mu.Lock()
	live := c.live
	c.mu.Unlock()
	if live == nil || c.confirmed.observersCheckedOn.Load() == live {
		return
	}
	var r wire.GetDataResponse
	err := c.doAndDecode(ctx, "get", wire.OpGetData, ensembleConfig, &wire.PathWatchRequest{Path: ensembleConfig}, &r)
	found := true
	switch {
	case errors.Is(err, ErrNoNode), err == nil && !strings.Contains(string(r.Data), ":observer"):
		found = false
	case err != nil && !errors.Is(err, ErrNoAuth):
		return // no answer: the next call asks again
	}
	c.confirmed.SetObservers(found)
	c.confirmed.observersCheckedOn.Store(live)
}
