package lease

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
)

// heartbeat sends the heartbeats of one session for as long as the session has leases.
type heartbeat struct {
	conn session
	stop context.CancelFunc
	done chan struct{} // closed when run has returned

	// Protected by heartbeats.mu:
	leases map[*Lease]bool
	beat   chan struct{} // closed after the next acknowledged heartbeat
}

// heartbeats holds the running heartbeat of each session. All leases of a session share one heartbeat.
var heartbeats = struct {
	mu  sync.Mutex
	all map[session]*heartbeat
}{all: make(map[session]*heartbeat)}

// joinHeartbeat adds a lease to its session's heartbeat, and starts the heartbeat if this is the session's
// first lease.
func joinHeartbeat(l *Lease) *heartbeat {
	heartbeats.mu.Lock()
	defer heartbeats.mu.Unlock()
	h := heartbeats.all[l.conn]
	if h == nil {
		ctx, stop := context.WithCancel(context.Background())
		h = &heartbeat{conn: l.conn, stop: stop, done: make(chan struct{}), leases: make(map[*Lease]bool), beat: make(chan struct{})}
		heartbeats.all[l.conn] = h
		go h.run(ctx) // runs until leave removes the last lease
	}
	h.leases[l] = true
	return h
}

// leave removes a lease. Removing the last lease stops the heartbeat.
func (h *heartbeat) leave(l *Lease) {
	heartbeats.mu.Lock()
	delete(h.leases, l)
	last := len(h.leases) == 0
	if last {
		delete(heartbeats.all, h.conn)
	}
	heartbeats.mu.Unlock()
	if last {
		h.stop()
		<-h.done
	}
}

// nextBeat returns a channel that is closed after the next acknowledged heartbeat.
func (h *heartbeat) nextBeat() <-chan struct{} {
	heartbeats.mu.Lock()
	defer heartbeats.mu.Unlock()
	return h.beat
}

func (h *heartbeat) announceBeat() {
	heartbeats.mu.Lock()
	defer heartbeats.mu.Unlock()
	close(h.beat)
	h.beat = make(chan struct{})
}

// currentLeases returns a snapshot of the leases that the heartbeat renews.
func (h *heartbeat) currentLeases() []*Lease {
	heartbeats.mu.Lock()
	defer heartbeats.mu.Unlock()
	return slices.Collect(maps.Keys(h.leases))
}

// run sends heartbeats until ctx is done or the session has ended.
func (h *heartbeat) run(ctx context.Context) {
	defer close(h.done)

	replyTimeout := leasetime.Budget{Timeout: h.conn.SessionTimeout()}.ReplyTimeout()
	limit := replyTimeout
	pause := h.conn.ConfirmIn()
	for await.Sleep(ctx, pause) && h.awaitConnected(ctx) {
		leases := h.currentLeases()
		wait, cancel := context.WithTimeout(ctx, limit)
		err := h.confirm(wait, leases)
		timedOut := wait.Err() != nil
		cancel()

		pause = ops.RetryPause
		switch {
		case err == nil:
			h.announceBeat()
			limit = replyTimeout
			pause = max(h.conn.ConfirmIn(), ops.RetryPause)
		case ctx.Err() != nil, h.conn.Err() != nil:
			return
		case timedOut: // the server is unresponsive or has lost its quorum, so reconnect to the next one
			h.conn.Cut()
			limit = 2 * replyTimeout // allow more time, in case all servers are merely slow
		case !ops.Unanswered(err):
			loseRejectedLeases(leases, err)
		}
	}
}

// awaitConnected waits for a connection, so that reconnecting does not use up the reply timeout. It returns
// false if ctx is done first.
func (h *heartbeat) awaitConnected(ctx context.Context) bool {
	for changed := h.conn.Changed(); !h.conn.Connected(); changed = h.conn.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// maxChecks is the maximum number of znodes checked in one transaction. It keeps a heartbeat far below
// jute.maxbuffer.
const maxChecks = 500

// confirm sends one heartbeat, in which a quorum checks that the znodes of the leases still exist.
func (h *heartbeat) confirm(ctx context.Context, leases []*Lease) error {
	var nodes []string
	for _, l := range leases {
		nodes = append(nodes, l.nodes...)
	}
	slices.Sort(nodes)
	for part := range slices.Chunk(slices.Compact(nodes), maxChecks) {
		if err := h.conn.Confirm(ctx, part...); err != nil {
			return err
		}
	}
	return nil
}

// loseRejectedLeases handles a rejected heartbeat. It marks the leases on the znode in err as lost, or all
// leases if err does not identify one of their znodes.
func loseRejectedLeases(leases []*Lease, err error) {
	if opErr, ok := errors.AsType[*ops.Error](err); ok {
		affected := slices.DeleteFunc(slices.Clone(leases), func(l *Lease) bool { return !slices.Contains(l.nodes, opErr.Path) })
		if len(affected) > 0 {
			leases = affected
		}
	}

	if errors.Is(err, ops.ErrNoNode) {
		err = ErrDeleted
	}

	for _, l := range leases {
		l.markLost(err)
	}
}
