package server

import (
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// Limits for the pending requests of one connection.
const (
	maxQueuedRequests = 2000    // requests after the oldest unanswered write
	maxQueuedBytes    = 4 << 20 // total size of those requests, including the estimated replies to reads
	// maxBacklog is the hard limit on unsent replies, beyond which the connection is closed. Replies can
	// exceed their estimate if another client enlarges a znode while reads of it are queued. The reads cannot
	// be postponed at that point, because they would then see their own client's later writes.
	maxBacklog = 64 << 20
)

// pendingRequest is an unanswered request in a connection's queue. It is either a write that is waiting to be
// committed, or a read that arrived after such a write and must be answered in order.
type pendingRequest struct {
	xid        int32
	op         wire.Op
	body       []byte // set for reads only; a write's body is in the log
	encodedIDs []byte // the client's identities when the read arrived
	size       int    // bytes charged against maxQueuedBytes
	receivedAt time.Time

	// reconfigApplied means that the request is a reconfig whose log entry has been applied, so a leader change cannot
	// lose it.
	reconfigApplied bool
}

// enqueueWrite adds a write to the queue, waiting for room if necessary. It returns false if the connection closes.
func (c *conn) enqueueWrite(r pendingRequest) bool {
	if !c.awaitSendBufferRoom() {
		return false
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.awaitQueueRoom(r.size) {
		return false
	}

	if len(c.queue) == 0 {
		c.largestWrite = 0
	}
	c.largestWrite = max(c.largestWrite, r.size)
	c.enqueueLocked(r)
	return true
}

// awaitSendBufferRoom blocks while the client has too many unread replies, and reports whether the connection is
// still open.
func (c *conn) awaitSendBufferRoom() bool {
	if c.out.unsentBytes() < maxUnsentBytes {
		return true
	}
	c.flush()
	return c.out.waitBelow(maxUnsentBytes)
}

// enqueueLocked appends a request to the queue. The caller holds c.mu.
func (c *conn) enqueueLocked(r pendingRequest) {
	c.queue = append(c.queue, r)
	c.queuedBytes += r.size
	c.s.limits.queuedRequests.Add(1)
}

// queueBehindWrite queues a read if the connection has a pending write, and reports whether it did so.
// Otherwise the caller can answer the read immediately, because only the calling reader goroutine adds to the
// queue.
//
// c.mu is held from the final check until the read is queued. If the write could complete in between, the
// read would be left at the head of the queue and never be answered.
func (c *conn) queueBehindWrite(h wire.RequestHeader, body []byte, now time.Time) (waits, closed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queue) == 0 {
		return false, c.closed
	}

	c.mu.Unlock() // estimateReplySize takes the tree lock, which precedes c.mu in the lock order
	open := c.awaitSendBufferRoom()
	size := len(body) + 64 + c.estimateReplySize(h.Op, body)
	c.mu.Lock()

	if !open {
		return false, true
	}
	if !c.awaitQueueRoom(size) {
		return false, true
	}
	if len(c.queue) == 0 { // the write was answered while this goroutine waited for room
		return false, false
	}

	c.enqueueLocked(pendingRequest{xid: h.Xid, op: h.Op, body: append([]byte(nil), body...), encodedIDs: *c.encodedIDs.Load(), size: size, receivedAt: now})
	return true, false
}

// estimateReplySize estimates the size of the reply to a read that is queued behind writes.
func (c *conn) estimateReplySize(op wire.Op, body []byte) int {
	const bytesPerChild = 64
	switch op {
	case wire.OpMultiRead, wire.OpGetEphemerals:
		return c.s.cfg.MaxFrame
	case wire.OpGetData, wire.OpGetChildren, wire.OpGetChildren2:
		d := wire.NewDecoder(body)
		path := d.String()

		c.s.mu.RLock()
		defer c.s.mu.RUnlock()
		var stat wire.Stat
		if n := c.s.tree.Node(path); n != nil {
			stat = n.Stat()
		}
		if op == wire.OpGetData {
			return max(int(stat.DataLength), c.largestWrite)
		}
		return int(stat.NumChildren)*bytesPerChild + c.largestWrite
	}
	return 0
}

// awaitQueueRoom waits until a request fits the per-connection and global limits. A connection with an empty queue
// never waits, so every connection can make progress. It returns false if the connection closes. The caller
// holds c.mu, which is released while waiting.
func (c *conn) awaitQueueRoom(size int) bool {
	for waited := false; !c.closed && len(c.queue) > 0 && c.isQueueFull(size); waited = true {
		if !waited {
			c.s.stats.throttled.Add(1)
			c.mu.Unlock()
			c.s.node.Flush() // the pending proposals must be sent to make room
			c.mu.Lock()
			continue
		}
		c.queueShrunk.Wait()
	}
	return !c.closed
}

// isQueueFull reports whether a request of size bytes must wait because of a per-connection or server-wide
// limit. The caller holds c.mu.
func (c *conn) isQueueFull(size int) bool {
	return len(c.queue) >= maxQueuedRequests || c.queuedBytes+size > maxQueuedBytes || c.s.overRequestLimit()
}

// dequeueLocked removes the oldest request from the queue. The caller holds c.mu.
func (c *conn) dequeueLocked() pendingRequest {
	r := c.queue[0]
	c.queue[0] = pendingRequest{}
	c.queue = c.queue[1:]
	if len(c.queue) == 0 {
		c.queue = nil
	}

	c.queuedBytes -= r.size
	c.s.limits.queuedRequests.Add(-1)
	c.queueShrunk.Signal()
	return r
}

// hasPendingWrite reports whether the client is waiting for a write that has not been applied yet.
func (c *conn) hasPendingWrite() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.queue) > 0 && !c.queue[0].reconfigApplied
}

// clearQueue removes the pending requests of a closed connection.
func (c *conn) clearQueue() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.s.limits.queuedRequests.Add(-int64(len(c.queue)))
	c.queue, c.queuedBytes = nil, 0
}

// pendingSyncs returns the number of queued sync requests on all connections.
func (s *Server) pendingSyncs() int {
	n := 0
	for _, c := range s.clients() {
		c.mu.Lock()
		for _, r := range c.queue {
			if r.op == wire.OpSync {
				n++
			}
		}
		c.mu.Unlock()
	}
	return n
}

// queueLen returns the number of queued requests.
func (c *conn) queueLen() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.queue)
}
