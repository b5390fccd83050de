package ops

import "net"

// FailWrites lets every write on the present connection fail, as on a socket that the server has reset.
func FailWrites(c *Conn) {
	c.mu.Lock()
	s := c.live
	c.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inner = unwritable{s.inner}
}

type unwritable struct{ net.Conn }

func (unwritable) Write([]byte) (int, error) { return 0, net.ErrClosed }
