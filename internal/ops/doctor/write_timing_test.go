package doctor

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

func TestDoctorReportsWritesOnlyIfAllAreMuchSlowerThanReads(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	const slow, ms = 2 * time.Second, time.Millisecond

	for name, c := range map[string]struct {
		delays    []time.Duration // added to the first writes
		roundTrip time.Duration   // added to every request
		fate      faultproxy.Fate // of every write
		readOnly  bool
		timeout   time.Duration

		wantFinding, wantUnchecked bool
	}{
		"slow disk":                   {delays: []time.Duration{slow, slow, slow}, wantFinding: true},
		"slow disk, read-only client": {delays: []time.Duration{slow, slow, slow}, readOnly: true, wantFinding: true},
		"no reply before the timeout": {fate: faultproxy.Fate{Drop: true}, timeout: 6 * time.Second, wantUnchecked: true},
		"healthy":                     {},
		"two pauses":                  {delays: []time.Duration{slow, slow}},
		"link of 300 ms":              {roundTrip: 300 * ms},
		"link slower than the limit":  {roundTrip: 1100 * ms},
		// A write through a follower crosses between the servers four times.
		"150 ms between the servers": {delays: []time.Duration{600 * ms, 600 * ms, 600 * ms}, roundTrip: 300 * ms},
		"refused write":              {delays: []time.Duration{slow}, fate: faultproxy.Fate{Code: wire.CodeNoAuth}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			standalone := testzk.Embedded(t, 1, func(c *server.Config) { c.Words = []string{"srvr"} })
			proxy := faultproxy.New(t, standalone, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
				if r.Op != wire.OpMulti {
					return faultproxy.Fate{}
				}
				if len(c.delays) > 0 {
					await.Sleep(t.Context(), c.delays[0])
					c.delays = c.delays[1:]
				}
				return c.fate
			}})
			address := wiretest.Distant(t, proxy.Addr, c.roundTrip/2)

			servers := newServers(&health.Sample{}, health.Verdict{})
			servers.ensemble = ops.Config{Servers: []string{address}, ConnectTimeout: testwait.Timeout, ReadOnly: c.readOnly}
			conn := testzk.Dial(t, address)
			ctx, cancel := await.WithOptionalTimeout(t.Context(), c.timeout, context.DeadlineExceeded)
			defer cancel()

			r, err := Examine(ctx, conn, servers, Options{})
			require.NoError(t, err)
			require.NoError(t, ctx.Err(), "Examine must return before its deadline")
			unchecked := slices.ContainsFunc(r.Unchecked, func(u Unchecked) bool { return slices.Contains(u.Rules, "slow-writes") })
			assert.Equal(t, c.wantFinding, hasFinding(r, "slow-writes", ""), "slow-writes finding in:%s", formatReport(r))
			assert.Equal(t, c.wantUnchecked, unchecked, "whether slow-writes is unchecked in:%s", formatReport(r))
		})
	}
}

// The doctor command gives Ask and Examine a full --timeout each. Timing the writes must not use the second one.
func TestDoctorTimesWritesOnlyUntilDeadlineOfAsk(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	proxy := faultproxy.New(t, testzk.Embedded(t, 1, func(*server.Config) {}), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Drop: r.Op == wire.OpMulti}
	}})
	conn := testzk.Dial(t, proxy.Addr)

	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
	defer cancel()
	servers := Ask(ctx, health.Config{Ensemble: ops.Config{Servers: []string{proxy.Addr}, ConnectTimeout: testwait.Timeout}}, false)

	_, err := Examine(t.Context(), conn, servers, Options{})
	require.NoError(t, err)
	assert.NoError(t, ctx.Err(), "Examine must return before the deadline of Ask")
}
