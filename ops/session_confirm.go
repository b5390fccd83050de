package ops

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
)

// expiryState tracks how much of the session timeout may have elapsed on the servers.
type expiryState struct {
	leasetime.ExpiryTracker
	observersCheckedOn atomic.Pointer[zkTransport] // the connection on which detectObservers last succeeded
}

// Elapsed returns an upper bound on how much of the session timeout has elapsed on the servers. The session
// cannot expire before the remainder has passed. Only acknowledged writes reduce the value; see
// [Conn.Confirm]. It includes time during which the machine was suspended.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) Elapsed() time.Duration { return MonotonicNow() - c.expiry.EarliestTimeoutStart() }

// SuspectAfter returns the threshold of [Conn.Elapsed] at which the servers may have lost contact with the
// session. It is half the session timeout, or three quarters if the ensemble has observers. A session that is
// confirmed every eighth of its timeout stays below the threshold.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) SuspectAfter() time.Duration { return c.expiry.Budget().SuspectAfter() }

// Steady reports whether the session has its full safety margin: [Conn.Elapsed] is as low as is normal for a
// lock holder on healthy servers, and will stay low if [Conn.Confirm] is called on schedule.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) Steady() bool { return c.expiry.HasFullMargin(MonotonicNow()) }

// ConfirmIn returns the time until the next heartbeat should be sent with [Conn.Confirm]. It is negative if
// the heartbeat is overdue.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) ConfirmIn() time.Duration {
	now := MonotonicNow()
	return c.expiry.NextHeartbeatAt(now) - now
}

// Confirm sends a heartbeat: a transaction in which a quorum checks that the given znodes exist. Success also
// proves that the session is alive, and reduces [Conn.Elapsed]. It fails with [ErrNoNode] if a znode is
// missing.
//
// Most programs should use package recipes/lease instead.
func (c *Conn) Confirm(ctx context.Context, nodes ...string) error {
	// Until this much time has passed, Elapsed is the same with or without observers.
	if c.Elapsed() >= (leasetime.Budget{Timeout: c.SessionTimeout()}).ReportDelay() {
		c.detectObservers(ctx)
	}
	checks := make([]wire.MultiOp, len(nodes))
	for i, n := range nodes {
		checks[i] = CheckOp(n, Any)
	}
	_, err := c.Multi(ctx, checks)
	return err
}

// detectObservers checks whether the ensemble has observers, through which the leader learns of session
// activity later. It checks once per connection, because the membership may change. If the session may not
// read the configuration, it makes the safe assumption that there are observers.
func (c *Conn) detectObservers(ctx context.Context) {
	c.mu.Lock()
	live := c.liveTransport
	c.mu.Unlock()
	if live == nil || c.expiry.observersCheckedOn.Load() == live {
		return
	}

	var r wire.GetDataResponse
	err := c.doAndDecode(ctx, "get", wire.OpGetData, ensembleConfigPath, &wire.PathWatchRequest{Path: ensembleConfigPath}, &r)
	found := true
	switch {
	case errors.Is(err, ErrNoNode), err == nil && !strings.Contains(string(r.Data), ":observer"):
		found = false
	case err != nil && !errors.Is(err, ErrNoAuth):
		return // no answer: the next call asks again
	}

	c.expiry.SetObservers(found)
	c.expiry.observersCheckedOn.Store(live)
}
