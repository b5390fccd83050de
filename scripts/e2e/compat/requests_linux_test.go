package compat

import (
	"encoding/binary"
	"net"
	"sync/atomic"

	"github.com/zooctl/zooctl/ops/wire"
)

// countingListener counts the ZooKeeper requests on its connections, including handshakes. The server's own
// statistics are unsuitable because they include pings, whose number depends on the machine's speed.
type countingListener struct {
	net.Listener
	requests *atomic.Int64
}

func (l countingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &countingConn{Conn: c, requests: l.requests}, nil
}

type countingConn struct {
	net.Conn
	requests *atomic.Int64
	header   []byte // the part of the current frame's header that has been read
	body     int    // number of bytes until the next frame
}

func (c *countingConn) Read(b []byte) (int, error) {
	const lengthSize, headerSize = 4, 12 // the header holds the length, xid and opcode
	n, err := c.Conn.Read(b)
	for rest := b[:n]; len(rest) > 0; {
		if skip := min(c.body, len(rest)); skip > 0 {
			c.body, rest = c.body-skip, rest[skip:]
			continue
		}

		if c.header, rest = append(c.header, rest[0]), rest[1:]; len(c.header) < headerSize {
			continue
		}

		// Ignore closeSession, because it may arrive after the client has exited and would be counted for the next command.
		if op := wire.Op(int32(binary.BigEndian.Uint32(c.header[8:]))); op != wire.OpPing && op != wire.OpCloseSession {
			c.requests.Add(1)
		}
		c.body, c.header = lengthSize+int(binary.BigEndian.Uint32(c.header))-headerSize, c.header[:0]
	}
	return n, err
}
