package server

import (
	"bytes"
	"net"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
)

// closeSignalConn is a fake connection that signals when it is closed.
type closeSignalConn struct {
	net.Conn
	closed chan struct{}
}

func (c closeSignalConn) Close() error { close(c.closed); return nil }

// A graceful close must keep the connection open until another goroutine has finished sending the last reply.
func TestServerFinishesSendingReplyBeforeClosingConnection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nc := closeSignalConn{closed: make(chan struct{})}
		o := newOutbox(nc)
		release := make(chan struct{})
		var sent bytes.Buffer
		o.tryWrite = func(b []byte) (int, error) {
			<-release
			select {
			case <-nc.closed:
				return 0, net.ErrClosed
			default:
			}
			return sent.Write(b)
		}

		o.unlock(append(o.lock(), "refused"...))
		go o.flush(true) // blocks until release is closed
		synctest.Wait()

		o.closeGracefully()
		finished := make(chan struct{})
		go func() { o.finish(); o.close(); close(finished) }()
		synctest.Wait()

		close(release)
		<-finished
		assert.Equal(t, "refused", sent.String(), "data sent before the connection closed")
		<-nc.closed
	})
}
