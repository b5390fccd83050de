package wiretest

import (
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
)

// Distant returns an address at which the server at addr seems far away: it accepts connections at
// once, and what either side sends arrives after delay. It ends with the test.
func Distant(t testing.TB, addr string, delay time.Duration) string {
	t.Helper()
	distant, stop, err := delayproxy.Start(addr, delay)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return distant
}
