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

// confirmations is what the session knows about its timeout at the servers.
type confirmations struct {
	leasetime.Ledger
	asked atomic.Pointer[zkTransport] // the connection on which findObservers has got an answer
}

// Elapsed returns the maximum part of the session timeout that may have passed at the servers. They keep the
// session at least for the rest. Only acknowledged writes of the session reduce it, see [Conn.Confirm]. It
// includes the time when the machine sleeps.
//
// Most programs want package recipes/lease, which is built on it.
func (c *Conn) Elapsed() time.Duration { return MonotonicNow() - c.confirmed.Since() }

// SuspectAfter returns the value of [Conn.Elapsed] from which on the servers may not be hearing from the
// session: half of its timeout, or three quarters if the ensemble has observers. A session that is confirmed
// every eighth of its timeout stays below.
//
// Most programs want package recipes/lease, which is built on it.
func (c *Conn) SuspectAfter() time.Duration { return c.confirmed.Budget().Doubt() }

// Steady reports whether [Conn.Elapsed] is as low as that of a holder on healthy servers, and stays so if
// [Conn.Confirm] is called when it is due.
//
// Most programs want package recipes/lease, which is built on it.
func (c *Conn) Steady() bool { return c.confirmed.Steady(MonotonicNow()) }

// ConfirmIn returns the time until [Conn.Confirm] is due. It is negative if that time has passed.
//
// Most programs want package recipes/lease, which is built on it.
func (c *Conn) ConfirmIn() time.Duration {
	now := MonotonicNow()
	return c.confirmed.Due(now) - now
}

// Confirm makes a quorum check that znodes exist. That also proves that the session exists, and reduces
// [Conn.Elapsed]. It fails with [ErrNoNode] if a znode does not exist.
//
// Most programs want package recipes/lease, which is built on it.
func (c *Conn) Confirm(ctx context.Context, nodes ...string) error {
	if c.Elapsed() >= (leasetime.Budget{Timeout: c.SessionTimeout()}).Report() { // below that, observers make no difference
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
	if live == nil || c.confirmed.asked.Load() == live {
		return
	}
	var r wire.GetDataResponse
	err := c.ask(ctx, "get", wire.OpGetData, ensembleConfig, &wire.PathWatchRequest{Path: ensembleConfig}, &r)
	found := true
	switch {
	case errors.Is(err, ErrNoNode), err == nil && !strings.Contains(string(r.Data), ":observer"):
		found = false
	case err != nil && !errors.Is(err, ErrNoAuth):
		return // no answer: the next call asks again
	}
	c.confirmed.SetObservers(found)
	c.confirmed.asked.Store(live)
}
