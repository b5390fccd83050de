package server

import (
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// Limits for the pending requests of one connection.
const (
	maxQueued      = 2000    // requests after the oldest unanswered write
	maxQueuedBytes = 4 << 20 // and their bytes, with the expected replies to the reads
	// maxBacklog limits the unread replies if they are larger than expected: another client may enlarge a znode
	// while reads of it wait. These cannot wait any longer then, or they would see later writes of their own client.
	maxBacklog = 64 << 20
)

// request is a pending request: a write that was proposed, or a read that follows one.
type request struct {
	xid        int32
	op         wire.Op
	body       []byte // of a read; the log has that of a write
	encodedIDs []byte // identities of the client at the time of a read
	size       int    // bytes that it counts towards the limits
	at         time.Time

	reconfigApplied bool // a reconfig that has been applied, and so survives a new leader
}

// push adds a write to the queue. It waits for room, and returns false if the connection ends.
func (c *conn) push(r request) bool {
	if !c.awaitClient() {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.hasRoom(r.size) {
		return false
	}
	if len(c.queue) == 0 {
		c.largestWrite = 0
	}
	c.largestWrite = max(c.largestWrite, r.size)
	c.put(r)
	return true
}

// awaitClient waits while the client leaves too many replies unread, and reports whether the connection is open.
func (c *conn) awaitClient() bool {
	if c.out.unsent() < maxUnsent {
		return true
	}
	c.flush()
	return c.out.waitBelow(maxUnsent)
}

// put appends a request to the queue. The caller holds c.mu.
func (c *conn) put(r request) {
	c.queue = append(c.queue, r)
	c.queued += r.size
	c.s.limits.waiting.Add(1)
}

// waitBehind adds a read to the queue if a write is pending. Otherwise the read can be answered at once: only this
// goroutine adds to the queue, so it stays empty. Check and addition are one step under the lock, since nothing
// would answer a read at the head of the queue.
func (c *conn) waitBehind(h wire.RequestHeader, body []byte, now time.Time) (waits, over bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queue) == 0 {
		return false, c.over
	}
	c.mu.Unlock() // the lock of the tree comes first
	open := c.awaitClient()
	size := len(body) + 64 + c.expectedReply(h.Op, body)
	c.mu.Lock()
	if !open {
		return false, true
	}
	if !c.hasRoom(size) {
		return false, true
	}
	if len(c.queue) == 0 { // the write was answered while this goroutine waited for room
		return false, false
	}
	c.put(request{xid: h.Xid, op: h.Op, body: append([]byte(nil), body...), encodedIDs: *c.encodedIDs.Load(), size: size, at: now})
	return true, false
}

// expectedReply estimates the bytes of the reply to a read that waits for the pending writes.
func (c *conn) expectedReply(op wire.Op, body []byte) int {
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

// hasRoom waits until a request fits into the limits of this connection and of all connections. A connection
// without pending requests never waits, so that each can make progress. It returns false if the connection ends.
// The caller holds c.mu, which hasRoom releases while it waits.
func (c *conn) hasRoom(size int) bool {
	for waited := false; !c.over && len(c.queue) > 0 && c.full(size); waited = true {
		if !waited {
			c.s.stats.throttled.Add(1)
			c.mu.Unlock()
			c.s.node.Flush() // the pending proposals must be sent to make room
			c.mu.Lock()
			continue
		}
		c.queueShrunk.Wait()
	}
	return !c.over
}

// full reports whether a request of that size has to wait. The caller holds c.mu.
func (c *conn) full(size int) bool {
	return len(c.queue) >= maxQueued || c.queued+size > maxQueuedBytes || c.s.overRequestLimit()
}

// pop removes the oldest request from the queue. The caller holds c.mu.
func (c *conn) pop() request {
	r := c.queue[0]
	c.queue[0] = request{}
	c.queue = c.queue[1:]
	if len(c.queue) == 0 {
		c.queue = nil
	}
	c.queued -= r.size
	c.s.limits.waiting.Add(-1)
	c.queueShrunk.Signal()
	return r
}

// pending reports whether the client waits for the reply to a write.
func (c *conn) pending() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.queue) > 0 && !c.queue[0].reconfigApplied
}

// drop removes the pending requests of a closed connection.
func (c *conn) drop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.s.limits.waiting.Add(-int64(len(c.queue)))
	c.queue, c.queued = nil, 0
}

// pendingSyncs counts the syncs of this server's clients that wait for the log.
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

// waiting counts the requests of a connection that wait for the log.
func (c *conn) waiting() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.queue)
}
