package ops

import "net"

// FailWrites lets every write on the present connection fail, as on a socket that the server has reset.
func FailWrites(c *Conn) {
	c.mu.Lock()
	s := c.liveTransport
	c.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.socket = unwritable{s.socket}
}

type unwritable struct{ net.Conn }

func (unwritable) Write([]byte) (int, error) { return 0, net.ErrClosed }

// RecheckWatches looks for hidden events now, instead of after about a minute.
func RecheckWatches(c *Conn) { c.recheckWatches() }

// ReconnectWithZxid makes c reconnect as if it had seen zxid.
func ReconnectWithZxid(c *Conn, zxid int64) {
	c.zxid.Store(zxid)
	c.Cut()
}
