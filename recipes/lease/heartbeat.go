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
	c    session
	stop context.CancelFunc
	done chan struct{} // closed when run has returned

	// Protected by heartbeats.mu:
	leases map[*Lease]bool
	beat   chan struct{} // closed after the next acknowledged heartbeat
}

var heartbeats = struct {
	mu  sync.Mutex
	all map[session]*heartbeat
}{all: make(map[session]*heartbeat)}

// join adds a lease to the heartbeat of its session. The first lease starts it.
func join(l *Lease) *heartbeat {
	heartbeats.mu.Lock()
	defer heartbeats.mu.Unlock()
	h := heartbeats.all[l.c]
	if h == nil {
		ctx, stop := context.WithCancel(context.Background())
		h = &heartbeat{c: l.c, stop: stop, done: make(chan struct{}), leases: make(map[*Lease]bool), beat: make(chan struct{})}
		heartbeats.all[l.c] = h
		go h.run(ctx) // the last leave waits for it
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
		delete(heartbeats.all, h.c)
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

// current returns the leases.
func (h *heartbeat) current() []*Lease {
	heartbeats.mu.Lock()
	defer heartbeats.mu.Unlock()
	return slices.Collect(maps.Keys(h.leases))
}

// run sends heartbeats until ctx ends.
func (h *heartbeat) run(ctx context.Context) {
	defer close(h.done)
	replyTimeout := leasetime.Budget{Timeout: h.c.SessionTimeout()}.ReplyTimeout()
	limit := replyTimeout
	pause := h.c.ConfirmIn()
	for await.Pause(ctx, pause) && h.awaitConnected(ctx) {
		leases := h.current()
		wait, cancel := context.WithTimeout(ctx, limit)
		err := h.confirm(wait, leases)
		timedOut := wait.Err() != nil
		cancel()
		pause = ops.RetryPause
		switch {
		case err == nil:
			h.announceBeat()
			limit = replyTimeout
			pause = max(h.c.ConfirmIn(), ops.RetryPause)
		case ctx.Err() != nil, h.c.Err() != nil:
			return
		case timedOut: // the server is silent, or has lost the quorum
			h.c.Cut()
			limit = 2 * replyTimeout // allow more time, in case all servers are merely slow
		case !ops.Unanswered(err):
			loseRejectedLeases(leases, err)
		}
	}
}

// awaitConnected waits for a connection, so that reconnecting does not use up the reply timeout. It returns
// false if ctx is done first.
func (h *heartbeat) awaitConnected(ctx context.Context) bool {
	for changed := h.c.Changed(); !h.c.Connected(); changed = h.c.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// maxChecks is the number of znodes in one transaction. It keeps a heartbeat far below jute.maxbuffer.
const maxChecks = 500

// confirm checks the znodes of the leases.
func (h *heartbeat) confirm(ctx context.Context, leases []*Lease) error {
	var nodes []string
	for _, l := range leases {
		nodes = append(nodes, l.nodes...)
	}
	slices.Sort(nodes)
	for part := range slices.Chunk(slices.Compact(nodes), maxChecks) {
		if err := h.c.Confirm(ctx, part...); err != nil {
			return err
		}
	}
	return nil
}

// loseRejectedLeases handles a rejected heartbeat. It marks the leases on the znode in err as lost, or all
// leases if err does not identify one of their znodes.
func loseRejectedLeases(leases []*Lease, err error) {
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		named := slices.DeleteFunc(slices.Clone(leases), func(l *Lease) bool { return !slices.Contains(l.nodes, bad.Path) })
		if len(named) > 0 {
			leases = named
		}
	}
	if errors.Is(err, ops.ErrNoNode) {
		err = ErrDeleted
	}
	for _, l := range leases {
		l.lose(err)
	}
}
