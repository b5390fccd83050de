package wiretest

import (
	"net"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// Listen returns a socket on loopback whose port can be bound again after it was closed: a
// server that is started again wants its own. Until the test ends, no system gives the port to
// an outgoing connection, and no other test listens there.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	return testport.Listen(t)
}
