package wiretest

import (
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
)

// Distant starts a proxy that adds latency to the server at addr, and returns the proxy's address.
// Connections are accepted immediately, but data is delayed by delay in each direction. The proxy stops when
// the test finishes.
func Distant(t testing.TB, addr string, delay time.Duration) string {
	t.Helper()
	distant, stop, err := delayproxy.Start(addr, delay)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return distant
}
