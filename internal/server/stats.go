package server

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/server/metrics"
	"github.com/zooctl/zooctl/internal/wire"
)

// stats holds the counters behind the four-letter words, the admin commands and the Prometheus metrics.
// samples.go maps them to Apache ZooKeeper's metric names.
type stats struct {
	received, sent atomic.Int64 // packets
	bytesReceived  atomic.Int64

	readLatency, updateLatency metrics.Summary // request latency; read covers everything except writes
	fsyncTime                  metrics.Summary
	slowSyncs                  atomic.Int64 // fsyncs that took longer than slowFsyncThreshold
	snapshotTime               metrics.Summary
	electionTime               metrics.Summary // time from startup or leader loss until there is a leader
	restoreTime                metrics.Summary
	loadTime                   metrics.Summary // time to load the data at the start

	proposalSizes  atomicSizeStats
	commits        atomic.Int64 // writes applied as leader
	learnerCommits atomic.Int64 // writes applied as follower or observer
	electionCount  atomic.Int64 // times that this server started waiting for a leader (ZooKeeper's LOOKING state)

	connects        atomic.Int64 // connect requests
	rejected        atomic.Int64 // connections over a limit
	dropped         atomic.Int64 // clients that disconnected without closing their session
	notServing      atomic.Int64 // connections closed because there was no leader
	throttled       atomic.Int64 // requests that waited for room in a queue
	authFailed      atomic.Int64
	expiredSessions atomic.Int64 // sessions that this server expired as the leader

	snapshotErrors, snapshotLimited atomic.Int64 // snapshot commands that failed or were rate limited
	restoreErrors, restoreLimited   atomic.Int64

	traceMask atomic.Int64 // set by stmk and reported by gtmk, but otherwise unused

	leaderSince  atomic.Int64 // start of the leadership, in Unix nanoseconds; 0 if this server does not lead
	leaderLostAt atomic.Int64 // when the leader was lost, in Unix nanoseconds; 0 if there is a leader
	closedConns  connStats    // totals of closed connections; guarded by connsMu
	lastSnap     atomic.Pointer[snapshotInfo]
	snapZxid     atomic.Int64 // zxid of the snapshot that is being written
}

// snapshotInfo identifies the last snapshot on disk.
type snapshotInfo struct {
	zxid int64
	when time.Time
}

// defaultTraceMask is the default trace mask of Apache ZooKeeper.
const defaultTraceMask = 306

// latency returns the latencies of all requests.
func (st *stats) latency() *metrics.Digest {
	d := st.readLatency.Digest()
	d.Merge(st.updateLatency.Digest())
	return d
}

// resetStats implements the srst command.
func (s *Server) resetStats() {
	st := &s.stats
	for _, x := range []*metrics.Summary{&st.readLatency, &st.updateLatency, &st.fsyncTime, &st.snapshotTime, &st.electionTime, &st.restoreTime, &st.loadTime} {
		x.Reset()
	}
	for _, n := range []*atomic.Int64{
		&st.received, &st.sent, &st.bytesReceived, &st.commits, &st.learnerCommits, &st.electionCount, &st.connects, &st.rejected, &st.dropped, &st.notServing,
		&st.throttled, &st.expiredSessions, &st.snapshotErrors, &st.snapshotLimited, &st.restoreErrors, &st.restoreLimited,
	} {
		n.Store(0)
	}
	st.proposalSizes.reset()
	s.forEachConnStats(func(x *connStats) { x.replySizes = sizeStats{} })
}

// resetConnStats implements the crst command, which resets connection statistics.
func (s *Server) resetConnStats() {
	s.forEachConnStats(func(x *connStats) { *x = connStats{replySizes: x.replySizes} })
	for _, c := range s.clients() {
		c.packetsReceived.Store(0)
		c.packetsSent.Store(0)
	}
}

// diskMeter returns the callbacks that record the times of disk operations.
func (s *Server) diskMeter() consensus.Meter {
	return consensus.Meter{
		Synced: func(d time.Duration) {
			s.stats.fsyncTime.Observe(d)
			if d > slowFsyncThreshold {
				s.stats.slowSyncs.Add(1)
			}
		},
		Snapshots: func(d time.Duration) {
			s.stats.snapshotTime.Observe(d)
			s.stats.lastSnap.Store(&snapshotInfo{zxid: s.stats.snapZxid.Load(), when: time.Now()})
		},
	}
}

// recordLeaderChange updates the election and leadership metrics. It is never called concurrently.
func (s *Server) recordLeaderChange(st *consensus.Status, now time.Time) {
	x := &s.stats
	if st.Leader != st.ID {
		x.leaderSince.Store(0)
	} else if x.leaderSince.CompareAndSwap(0, now.UnixNano()) {
		x.proposalSizes.reset()
	}

	switch lost := x.leaderLostAt.Load(); {
	case len(s.cfg.Peers) <= 1 && !s.cfg.Join: // a standalone server has no elections
	case st.Leader == 0 && lost == 0:
		x.electionCount.Add(1)
		x.leaderLostAt.Store(now.UnixNano())
	case st.Leader != 0 && lost != 0:
		x.electionTime.Observe(time.Duration(now.UnixNano() - lost))
		x.leaderLostAt.Store(0)
	}
}

// atomicSizeStats is a sizeStats that can be read concurrently. It tracks the writes that this server applied
// as leader.
type atomicSizeStats struct{ last, min, max atomic.Int64 }

func (s *atomicSizeStats) add(n int) {
	s.last.Store(int64(n))
	if m := s.min.Load(); m == 0 || int64(n) < m {
		s.min.Store(int64(n)) // no compare-and-swap is needed, because only one goroutine calls add
	}
	if int64(n) > s.max.Load() {
		s.max.Store(int64(n))
	}
}

func (s *atomicSizeStats) reset() {
	s.last.Store(0)
	s.min.Store(0)
	s.max.Store(0)
}

// load returns a copy without atomics.
func (s *atomicSizeStats) load() sizeStats {
	return sizeStats{last: int(s.last.Load()), min: int(s.min.Load()), max: int(s.max.Load())}
}

// sizeStats holds the last, smallest and largest observed size in bytes. last is 0 if there are no
// observations.
type sizeStats struct{ last, min, max int }

func (s *sizeStats) add(n int) {
	s.last, s.max = n, max(s.max, n)
	if s.min == 0 || n < s.min {
		s.min = n
	}
}

// lastMinMax returns the sizes as Apache ZooKeeper reports them, with -1 if there are no observations.
func (s sizeStats) lastMinMax() (last, lo, hi int) {
	if s.last == 0 {
		return -1, -1, -1
	}
	return s.last, s.min, s.max
}

// String formats the sizes for srvr.
func (s sizeStats) String() string {
	last, lo, hi := s.lastMinMax()
	return fmt.Sprintf("%d/%d/%d", last, lo, hi)
}

// connStats holds the statistics of one connection. The struct that contains it provides the locking.
type connStats struct {
	count           int64
	total, min, max time.Duration
	lastReplyAt     time.Duration // time of the last reply, relative to server start
	latency         time.Duration // latency of the last request
	op              wire.Op

	// cxid is the xid of the last request plus 1, or 0 if there was none. Negative xids, such as a ping's, are ignored.
	cxid int64

	zxid       int64
	replySizes sizeStats
}

// replyInfo holds the details of a reply that the statistics need.
type replyInfo struct {
	zxid int64
	size int
}

// add records a reply.
func (s *connStats) add(op wire.Op, xid int32, r replyInfo, at, took time.Duration) {
	if s.count == 0 || took < s.min {
		s.min = took
	}

	s.count++
	s.total += took
	s.max = max(s.max, took)
	s.lastReplyAt = at
	s.latency = took
	s.op = op
	s.zxid = r.zxid
	if xid >= 0 {
		s.cxid = int64(xid) + 1
	}
	s.replySizes.add(r.size)
}

// merge adds o to s. The fields that describe the last reply are taken from whichever has the more recent
// reply.
func (s *connStats) merge(o connStats) {
	if o.replySizes.last != 0 {
		if s.replySizes.last == 0 || o.lastReplyAt >= s.lastReplyAt {
			s.replySizes.last = o.replySizes.last
		}
		if s.replySizes.min == 0 || o.replySizes.min < s.replySizes.min {
			s.replySizes.min = o.replySizes.min
		}
		s.replySizes.max = max(s.replySizes.max, o.replySizes.max)
	}

	if o.count == 0 {
		return
	}
	if s.count == 0 || o.min < s.min {
		s.min = o.min
	}
	if s.count == 0 || o.lastReplyAt >= s.lastReplyAt {
		s.lastReplyAt = o.lastReplyAt
		s.latency = o.latency
		s.op = o.op
		s.zxid = o.zxid
	}

	s.count = s.count + o.count
	s.total = s.total + o.total
	s.max = max(s.max, o.max)
	s.cxid = max(s.cxid, o.cxid)
}

// average returns the mean latency.
func (s *connStats) average() time.Duration { return s.total / time.Duration(max(s.count, 1)) }

// recordDirect updates the statistics for a request that was answered immediately, without being queued. It
// also returns the size of the send buffer, which saves the caller from locking the buffer again.
func (c *conn) recordDirect(h wire.RequestHeader, began time.Time) int {
	took := time.Since(began)
	c.s.stats.readLatency.Observe(took)
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	c.directStats.add(h.Op, h.Xid, c.lastReply, began.Sub(c.s.startedAt)+took, took)
	return len(c.out.buf)
}

// recordQueued updates the statistics for a request that was answered after waiting for a commit. The caller
// holds c.mu.
func (c *conn) recordQueued(r *pendingRequest, now time.Time) {
	took := max(now.Sub(r.receivedAt), 0)
	if isReplicatedOp(r.op) || r.op == wire.OpCreateSession {
		c.s.stats.updateLatency.Observe(took)
	} else {
		c.s.stats.readLatency.Observe(took)
	}
	c.queuedStats.add(r.op, r.xid, c.lastReply, now.Sub(c.s.startedAt), took)
}

// currentStats returns the statistics since the connection's start or the last crst.
func (c *conn) currentStats() connStats {
	c.mu.Lock()
	x := c.queuedStats
	c.mu.Unlock()
	c.out.mu.Lock()
	y := c.directStats
	c.out.mu.Unlock()

	x.merge(y)
	return x
}

// forEachConnStats calls f with the statistics of each connection.
func (s *Server) forEachConnStats(f func(*connStats)) {
	for _, c := range s.clients() {
		c.mu.Lock()
		f(&c.queuedStats)
		c.mu.Unlock()
		c.out.mu.Lock()
		f(&c.directStats)
		c.out.mu.Unlock()
	}
	s.connsMu.Lock()
	f(&s.stats.closedConns)
	s.connsMu.Unlock()
}

// replySizes returns the sizes of the replies to all connections.
func (s *Server) replySizes() sizeStats {
	s.connsMu.Lock()
	all := s.stats.closedConns
	s.connsMu.Unlock()
	for _, c := range s.clients() {
		all.merge(c.currentStats())
	}
	return all.replySizes
}
