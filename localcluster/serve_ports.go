package localcluster

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/tcp"
)

const (
	portReleaseTimeout = 5 * time.Second // how long a port may stay in use after its listener is closed
	portRetryInterval  = 20 * time.Millisecond
)

// portClosedAt maps a port number to the time at which Serve last closed it in this process.
var portClosedAt sync.Map

// recordClosedPorts records that the listeners have just been closed.
func recordClosedPorts(listeners []net.Listener) {
	for _, l := range listeners {
		portClosedAt.Store(portOf(l), time.Now())
	}
}

func recentlyClosed(port int) bool {
	value, _ := portClosedAt.Load(port)
	closedAt, ok := value.(time.Time)
	return ok && time.Since(closedAt) < portReleaseTimeout
}

// bind listens on a port. If the port is in use and Serve has just closed it, bind waits for its release.
//
// A child process has a copy of every socket between fork and exec. If another goroutine starts a process while
// a server stops, the server's ports stay in use for a moment, and an immediate restart would fail.
func (s *serverRunner) bind(ctx context.Context, host string, port int) (net.Listener, error) {
	addr := joinHostPort(host, port)
	for attempt := 0; ; attempt++ {
		l, err := tcp.Listen(ctx, "tcp", addr)
		if !tcp.IsAddrInUse(err) || !recentlyClosed(port) {
			return l, err
		}
		if attempt == 0 {
			s.logf("waiting for %s to be released", addr)
		}
		if !await.Sleep(ctx, portRetryInterval) {
			return nil, ctx.Err()
		}
	}
}
