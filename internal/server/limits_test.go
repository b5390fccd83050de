package server_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// The number of pending requests must not exceed globalOutstandingLimit plus one per connection. A second run with the
// much higher default limit proves that the load is heavy enough to exceed that number.
func TestGlobalOutstandingLimitBoundsPendingRequests(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const limit, clients, each = 16, 4, 200
	for name, bound := range map[string]int{"limited": limit, "default": 0} {
		t.Run(name, func(t *testing.T) {
			l := testport.Listen(t)
			s := must.Get(server.Start(server.Config{
				ID: 1, Peers: []server.Peer{{ID: 1}}, DataDir: t.TempDir(), Client: l, MaxOutstanding: bound, TickTime: time.Second,
				MaxTimeout: sessionMillis * time.Millisecond,
			}))(t)
			defer func() {
				assert.NoError(t, s.Stop())
			}()

			addr := l.Addr().String()
			var all []*wiretest.Client
			for range clients {
				all = append(all, wiretest.Connect(t, addr, sessionMillis))
			}

			most := 0
			// Send at least 20 rounds of requests. The case bound == 0 is the control, in which the server keeps its
			// high default limit. That case continues until the backlog exceeds what the low limit would allow.
			for round, end := 0, time.Now().Add(testwait.Timeout); round < 20 || (bound == 0 && most <= limit+clients && time.Now().Before(end)); round++ {
				for i, c := range all {
					for n := range each {
						c.Send(wire.OpCreate, wiretest.Create("/"+strconv.Itoa(((round*clients)+i)*each+n), strings.Repeat("x", 100), 0))
					}
				}
				most = max(most, int(mntrValue(t, addr, "outstanding_requests")))
				for _, c := range all {
					for range each {
						if r := c.Recv(); r.Err != wire.CodeOK {
							t.Fatalf("create returned %v, want success", r.Err)
						}
					}
				}
			}

			t.Logf("peak number of pending requests: %d", most)
			if bound > 0 {
				assert.LessOrEqual(t, most, limit+clients, "peak number of pending requests")
			}
			if bound == 0 {
				assert.Greater(t, most, limit+clients, "peak number of pending requests in the control run")
			}
		})
	}
}
