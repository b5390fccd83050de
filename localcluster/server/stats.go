package server

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/localcluster/server/consensus"
	"github.com/zooctl/zooctl/localcluster/server/metrics"
	"github.com/zooctl/zooctl/ops/wire"
)

// stats holds the counters behind the four-letter words, the admin commands and the Prometheus metrics. Each
// field has the name of Apache ZooKeeper's metric.
type stats struct {
	received, sent atomic.Int64 // packets
	bytesReceived  atomic.Int64

	read, update metrics.Summary // time from a request to its reply; read includes all that is no write
	fsync        metrics.Summary
	slowSyncs    atomic.Int64 // fsyncs that took longer than slowSync
	snapshot     metrics.Summary
	election     metrics.Summary // from the loss of the leader, or the start, to the next one
	restore      metrics.Summary
	init         metrics.Summary // time to load the data at the start

	proposals sizes
	commits   atomic.Int64 // writes applied while this server led
	learned   atomic.Int64 // writes applied while it followed
	looking   atomic.Int64 // elections

	connects   atomic.Int64 // connect requests
	rejected   atomic.Int64 // connections over a limit
	dropped    atomic.Int64 // connections that ended without a closed session
	notServing atomic.Int64 // connections closed because there was no leader
	throttled  atomic.Int64 // requests that waited for room in a queue
	authFailed atomic.Int64
	expired    atomic.Int64 // sessions that this server expired as the leader

	snapshotErrors, snapshotLimited atomic.Int64 // admin command snapshot: failed, refused by the rate limit
	restoreErrors, restoreLimited   atomic.Int64

	trace atomic.Int64 // trace mask, stored without effect

	ledSince  atomic.Int64 // start of the leadership, in Unix nanoseconds; 0 if this server does not lead
	lostSince atomic.Int64 // start of the time without a leader, in Unix nanoseconds; 0 if there is one
	ended     connStats    // totals of closed connections; under the lock of the connection table
	lastSnap  atomic.Pointer[snapMark]
	snapZxid  atomic.Int64 // zxid of the snapshot that is being written
}

// snapMark identifies the last snapshot on disk.
type snapMark struct {
	zxid int64
	when time.Time
}

// defaultTrace is the default trace mask of Apache ZooKeeper.
const defaultTrace = 306

// latency returns the latencies of all requests.
func (st *stats) latency() *metrics.Digest {
	d := st.read.Digest()
	d.Merge(st.update.Digest())
	return d
}

// resetStats does what srst asks for: "Server stats reset."
func (s *Server) resetStats() {
	st := &s.stats
	for _, x := range []*metrics.Summary{&st.read, &st.update, &st.fsync, &st.snapshot, &st.election, &st.restore, &st.init} {
		x.Reset()
	}
	for _, n := range []*atomic.Int64{
		&st.received, &st.sent, &st.bytesReceived, &st.commits, &st.learned, &st.looking, &st.connects, &st.rejected, &st.dropped, &st.notServing,
		&st.throttled, &st.expired, &st.snapshotErrors, &st.snapshotLimited, &st.restoreErrors, &st.restoreLimited,
	} {
		n.Store(0)
	}
	st.proposals.reset()
	s.eachSeen(func(x *connStats) { x.replies = bounds{} })
}

// resetConnections does what crst asks for.
func (s *Server) resetConnections() {
	s.eachSeen(func(x *connStats) { *x = connStats{replies: x.replies} })
	for _, c := range s.clients() {
		c.received.Store(0)
		c.sent.Store(0)
	}
}

// meter returns the callbacks that record the times of disk operations.
func (s *Server) meter() consensus.Meter {
	return consensus.Meter{
		Synced: func(d time.Duration) {
			s.stats.fsync.Observe(d)
			if d > slowSync {
				s.stats.slowSyncs.Add(1)
			}
		},
		Snapshots: func(d time.Duration) {
			s.stats.snapshot.Observe(d)
			s.stats.lastSnap.Store(&snapMark{zxid: s.stats.snapZxid.Load(), when: time.Now()})
		},
	}
}

// noteLeader records the durations of elections and leaderships. Calls come one at a time.
func (s *Server) noteLeader(st *consensus.Status, now time.Time) {
	x := &s.stats
	if st.Leader != st.ID {
		x.ledSince.Store(0)
	} else if x.ledSince.CompareAndSwap(0, now.UnixNano()) {
		x.proposals.reset()
	}
	switch lost := x.lostSince.Load(); {
	case len(s.cfg.Peers) <= 1 && !s.cfg.Join: // a standalone server has no elections
	case st.Leader == 0 && lost == 0:
		x.looking.Add(1)
		x.lostSince.Store(now.UnixNano())
	case st.Leader != 0 && lost != 0:
		x.election.Observe(time.Duration(now.UnixNano() - lost))
		x.lostSince.Store(0)
	}
}

// sizes are the sizes in bytes of the writes that were applied while this server led.
type sizes struct{ last, min, max atomic.Int64 }

func (z *sizes) add(n int) {
	z.last.Store(int64(n))
	if m := z.min.Load(); m == 0 || int64(n) < m {
		z.min.Store(int64(n)) // min is written by the applying goroutine only
	}
	if int64(n) > z.max.Load() {
		z.max.Store(int64(n))
	}
}

func (z *sizes) reset() {
	z.last.Store(0)
	z.min.Store(0)
	z.max.Store(0)
}

// bounds returns a copy without atomics.
func (z *sizes) bounds() bounds {
	return bounds{last: int(z.last.Load()), min: int(z.min.Load()), max: int(z.max.Load())}
}

// bounds holds sizes in bytes. last is 0 until there is a size.
type bounds struct{ last, min, max int }

func (b *bounds) add(n int) {
	b.last, b.max = n, max(b.max, n)
	if b.min == 0 || n < b.min {
		b.min = n
	}
}

// shown returns the sizes in the form of Apache ZooKeeper: -1 for none.
func (b bounds) shown() (last, lo, hi int) {
	if b.last == 0 {
		return -1, -1, -1
	}
	return b.last, b.min, b.max
}

// String returns the form of srvr.
func (b bounds) String() string {
	last, lo, hi := b.shown()
	return fmt.Sprintf("%d/%d/%d", last, lo, hi)
}

// connStats holds the statistics of one connection. The lock of its owner protects it.
type connStats struct {
	count           int64
	total, min, max time.Duration
	at              time.Duration // of the last reply, since the server's start
	latency         time.Duration // of the last reply
	op              wire.Op
	cxid            int64 // last xid of a request, plus 1; pings and other special xids do not count
	zxid            int64
	replies         bounds
}

// reply describes a reply in the outbox.
type reply struct {
	zxid int64
	size int
}

// add records a reply.
func (x *connStats) add(op wire.Op, xid int32, r reply, at, took time.Duration) {
	if x.count == 0 || took < x.min {
		x.min = took
	}
	x.count++
	x.total += took
	x.max = max(x.max, took)
	x.at = at
	x.latency = took
	x.op = op
	x.zxid = r.zxid
	if xid >= 0 {
		x.cxid = int64(xid) + 1
	}
	x.replies.add(r.size)
}

// merge adds the statistics of another connection. The data of the last reply comes from the later of the two.
func (x *connStats) merge(o connStats) {
	if o.replies.last != 0 {
		if x.replies.last == 0 || o.at >= x.at {
			x.replies.last = o.replies.last
		}
		if x.replies.min == 0 || o.replies.min < x.replies.min {
			x.replies.min = o.replies.min
		}
		x.replies.max = max(x.replies.max, o.replies.max)
	}
	if o.count == 0 {
		return
	}
	if x.count == 0 || o.min < x.min {
		x.min = o.min
	}
	if x.count == 0 || o.at >= x.at {
		x.at = o.at
		x.latency = o.latency
		x.op = o.op
		x.zxid = o.zxid
	}
	x.count = x.count + o.count
	x.total = x.total + o.total
	x.max = max(x.max, o.max)
	x.cxid = max(x.cxid, o.cxid)
}

// average returns the mean latency.
func (x *connStats) average() time.Duration { return x.total / time.Duration(max(x.count, 1)) }

// noteDirect records a reply that the reader goroutine has just appended, and returns the unsent bytes of the
// outbox. Both need the outbox's lock, which is taken once this way.
func (c *conn) noteDirect(h wire.RequestHeader, began time.Time) int {
	took := time.Since(began)
	c.s.stats.read.Observe(took)
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	c.direct.add(h.Op, h.Xid, c.replied, began.Sub(c.s.started)+took, took)
	return len(c.out.buf)
}

// noteQueued records the reply to a request from the queue. The caller holds c.mu.
func (c *conn) noteQueued(r *request, now time.Time) {
	took := max(now.Sub(r.at), 0)
	if knownWrite(r.op) || r.op == wire.OpCreateSession {
		c.s.stats.update.Observe(took)
	} else {
		c.s.stats.read.Observe(took)
	}
	c.queuedSeen.add(r.op, r.xid, c.replied, now.Sub(c.s.started), took)
}

// currentStats returns the statistics since the connection's start or the last crst.
func (c *conn) currentStats() connStats {
	c.mu.Lock()
	x := c.queuedSeen
	c.mu.Unlock()
	c.out.mu.Lock()
	y := c.direct
	c.out.mu.Unlock()
	x.merge(y)
	return x
}

// eachSeen calls f with the statistics of each connection.
func (s *Server) eachSeen(f func(*connStats)) {
	for _, c := range s.clients() {
		c.mu.Lock()
		f(&c.queuedSeen)
		c.mu.Unlock()
		c.out.mu.Lock()
		f(&c.direct)
		c.out.mu.Unlock()
	}
	s.connsMu.Lock()
	f(&s.stats.ended)
	s.connsMu.Unlock()
}

// replySizes returns the sizes of the replies to all connections.
func (s *Server) replySizes() bounds {
	s.connsMu.Lock()
	all := s.stats.ended
	s.connsMu.Unlock()
	for _, c := range s.clients() {
		all.merge(c.currentStats())
	}
	return all.replies
}
