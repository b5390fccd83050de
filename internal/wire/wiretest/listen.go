package wiretest

import (
	"net"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// Listen returns a loopback listener whose port can be bound again after it is closed, as a restarted server
// requires. Until the test finishes, the port is not used for outgoing connections or by other tests.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	return testport.Listen(t)
}
