package server

import (
	"encoding/binary"

	"github.com/zooctl/zooctl/internal/wire"
)

// noZxid is the zxid in the header of a watch event whose transaction is unknown, such as an event that the
// client missed while it was disconnected.
const noZxid = -1

// queueEvent appends a watch event to the connection's send buffer. As in Apache ZooKeeper 3.9, the header
// carries the zxid of the change.
func (c *conn) queueEvent(typ wire.EventType, path string, zxid int64) {
	b := c.out.lock()
	start := len(b)
	h := wire.ReplyHeader{Xid: wire.XidNotification, Zxid: zxid}
	b = h.Append(append(b, 0, 0, 0, 0))
	e := wire.WatcherEvent{Type: typ, State: wire.StateSyncConnected, Path: path}
	b = wire.PutLength(e.Append(b), start)
	c.out.unlock(b)
	c.countSent()
}

// reply appends a reply to the connection's send buffer. body appends the reply body to a buffer, and is nil
// if the reply has no body.
func (c *conn) reply(h wire.ReplyHeader, body func([]byte) []byte) {
	b := c.out.lock()
	start := len(b)
	b = h.Append(append(b, 0, 0, 0, 0))
	if body != nil {
		b = body(b)
	}
	c.lastReply = replyInfo{zxid: h.Zxid, size: len(b) - start - 4}
	binary.BigEndian.PutUint32(b[start:], uint32(c.lastReply.size))
	c.out.unlock(b)
	c.countSent()
}

func (c *conn) countSent() {
	c.packetsSent.Add(1)
	c.s.stats.sent.Add(1)
}
