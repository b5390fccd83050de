package simtest

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// FaultWindow is the initial period of a run during which faults may begin.
const FaultWindow = 15 * time.Second

// fault is a failure injected into a request.
type fault string

const (
	noFault     fault = ""
	lostRequest fault = "lost request"
	lostReply   fault = "lost reply"
	stall       fault = "stall"
)

// maxRequestFaults limits the faults of one process, so that it gets some work done.
const maxRequestFaults = 3

// faultDuration returns a random duration that ranges from barely noticeable, through longer than a request
// timeout, to longer than the session timeout.
func faultDuration(r *rand.Rand) time.Duration {
	limits := []time.Duration{50 * time.Millisecond, time.Second, 4 * time.Second, SessionTimeout, 2 * SessionTimeout}
	limit := limits[r.IntN(len(limits))]
	return (limit/2 + time.Duration(r.Int64N(int64(limit/2)))).Round(time.Millisecond)
}

// chooseFault picks the fault, if any, to inject into a request. Writes fail more often than reads, since
// their outcome matters.
func (l *link) chooseFault(write bool) (fault, time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	chance := l.world.faultChance
	if !write {
		chance /= 5
	}
	if l.faultRand.Float64() >= chance || l.faultsLeft == 0 || l.world.Now() > FaultWindow {
		return noFault, 0
	}

	l.faultsLeft--
	kinds := []fault{lostRequest, lostReply, lostReply, stall}
	return kinds[l.faultRand.IntN(len(kinds))], faultDuration(l.faultRand)
}

// scheduleFaults schedules the faults that are not triggered by a request, and so also affect idle clients.
func (w *World) scheduleFaults() {
	for range w.Rand.IntN(4) {
		at := w.Duration(FaultWindow)
		d := faultDuration(w.Rand)
		kind := w.Rand.IntN(6)
		victim := w.Rand.Int()
		w.Schedule(at, func(ctx context.Context) {
			all := w.allProcesses()
			if len(all) == 0 {
				return
			}

			switch p := all[victim%len(all)]; kind {
			case 0:
				w.Logf("FAULT outage for %v", d)
				for _, p := range all {
					p.link.disconnect(d)
				}
			case 1, 2:
				p.Expire(ctx)
			case 3:
				p.Disconnect(d)
			default:
				p.Stall(d)
			}
		})
	}
}

// Stall delays all of the process's traffic for d.
func (p *Process) Stall(d time.Duration) {
	p.Logf("FAULT stalls for %v", d)
	p.link.stall(d)
}

// Disconnect cuts the process off from the server for d.
func (p *Process) Disconnect(d time.Duration) {
	p.Logf("FAULT is cut off for %v", d)
	p.link.disconnect(d)
}

// Expire makes the server expire the process's session immediately, as an administrator could. A lease gives
// no advance warning of this.
func (p *Process) Expire(ctx context.Context) {
	if c := p.conn.Load(); c != nil {
		p.Logf("FAULT its session is expired")
		p.world.expired.Store(c, true)
		_, _ = p.world.server.ExpireSession(ctx, c.SessionID()) // fails only at the end of the run
	}
}

// Expired reports whether [Process.Expire] has expired the session c.
func (w *World) Expired(c *ops.Conn) bool {
	_, found := w.expired.Load(c)
	return found
}

// MaybeRevokePermission schedules a fault in a quarter of the runs: a random permission on one of the given
// znodes is revoked for 5 to 10 seconds.
func (w *World) MaybeRevokePermission(paths ...string) {
	if !w.Chance(0.25) {
		return
	}

	path, d := paths[w.Rand.IntN(len(paths))], 5*time.Second+w.Duration(5*time.Second)
	denied := []wire.Perm{wire.PermRead, wire.PermCreate, wire.PermDelete, wire.PermWrite}[w.Rand.IntN(4)]
	w.Schedule(w.Duration(FaultWindow/2), func(ctx context.Context) {
		if _, err := w.Operator.SetACL(ctx, path, []wire.ACL{{Perms: wire.PermAll &^ denied, Scheme: "world", ID: "anyone"}}, ops.Any); err != nil {
			return // the znode does not exist now
		}

		w.Logf("FAULT permission %d on %s is denied for %v", denied, path, d)
		await.Sleep(ctx, d)

		// This fails if the znode has been deleted, which is harmless.
		_, _ = w.Operator.SetACL(ctx, path, wire.WorldACL(), ops.Any)
	})
}

// AllowOnly locks all processes out of a subtree, except the named ones, which must use [Process.RunCommand].
func (w *World) AllowOnly(ctx context.Context, root string, names ...string) {
	w.Logf("FAULT only %q may use %s", names, root)
	var acl []wire.ACL
	for _, name := range append([]string{"operator"}, names...) {
		acl = append(acl, wire.ACL{Perms: wire.PermAll, Scheme: "digest", ID: ops.DigestID(name, name)})
	}

	for paths := []string{root}; len(paths) > 0; paths = paths[1:] {
		_, _ = w.Operator.SetACL(ctx, paths[0], acl, ops.Any) // fails if the znode has been deleted, which is harmless
		children, _, _ := w.Operator.Children(ctx, paths[0])
		for _, child := range children {
			paths = append(paths, ops.Join(paths[0], child))
		}
	}
}

// AwaitQuiet blocks until no client has a reply or a write in flight, so that none is between a read and a
// write that depends on it. Call it before deleting and recreating a znode. Clients cannot detect a
// replacement within that round trip, because a transaction cannot compare a czxid. AwaitQuiet also
// outlasts stalls, which would hold back the watch event that reports the deletion.
func (w *World) AwaitQuiet(ctx context.Context) {
	busy := func(p *Process) bool {
		return time.Since(p.link.stallEnd()) < 50*maxLatency || slices.ContainsFunc(p.link.allConnections(), func(c *connection) bool {
			return c.requests.hasPacketAffectingWrite() || c.replies.hasPacketAffectingWrite()
		})
	}
	for slices.ContainsFunc(w.allProcesses(), busy) && await.Sleep(ctx, 7*time.Millisecond) {
	}
}
