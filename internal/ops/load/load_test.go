package load_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/load"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func plan(t *testing.T, mix string) load.Plan {
	t.Helper()
	m, err := load.ParseMix(mix)
	require.NoError(t, err)
	return load.Plan{Mix: m, Sizes: []int{10, 2000}, Znodes: 100, Connections: 5, InFlight: 2, Duration: 300 * time.Millisecond}
}

func dial(servers string) load.Dial {
	return func(ctx context.Context) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout})
	}
}

// A proxy counts the requests by type. The server's mntr counters are unsuitable, because they include session
// requests and lag behind the replies.
func TestLoadTestReportsAsManyRequestsAsTheServerReceived(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: each load run must send a request within 300 ms

	server := clustertest.Start(t, 1)
	for _, test := range []struct {
		mix, idle string
		kinds     []wire.Op
	}{
		{"get=3,exists,ls", "set", []wire.Op{wire.OpGetData, wire.OpExists, wire.OpGetChildren, wire.OpGetChildren2}},
		{"set,create", "get", []wire.Op{wire.OpSetData, wire.OpCreate, wire.OpCreate2, wire.OpDelete}},
	} {
		t.Run(test.mix, func(t *testing.T) {
			idle := plan(t, test.idle)
			idle.Rate, idle.Duration = 1, time.Nanosecond // a one-request baseline run measures how many requests the setup alone sends

			run := func(p load.Plan) (served int64, result *load.Result) {
				proxy := wiretest.NewProxy(t, server)
				next := server // the first session bypasses the proxy, because it only creates and deletes the parent znode
				result, err := load.Run(t.Context(), func(context.Context) (*ops.Conn, error) {
					c := testzk.Dial(t, next)
					next = proxy.Addr
					return c, nil
				}, "/", p)
				require.NoError(t, err)
				for _, op := range test.kinds {
					served += int64(proxy.Peek()[op])
				}
				return served, result
			}

			preparation, _ := run(idle)
			served, result := run(plan(t, test.mix))

			all := result.Requests[len(result.Requests)-1]
			assert.Equal(t, load.All, all.Op, "request totals: Op")
			assert.Zero(t, all.Failed, "request totals: Failed")
			assert.NotZero(t, all.Answered, "request totals: Answered")
			assert.Equal(t, served-preparation, all.Answered, "request totals: Answered")

			sum := int64(0)
			for _, b := range all.Spread {
				sum += b.Count
			}
			assert.Equal(t, all.Answered, sum, "requests in the histogram")
		})
	}
}

// The test guards against coordinated omission: requests that were due while the server was paused must count as
// slow, even though they could not be sent on time.
func TestLoadGeneratorIncludesServerPauseInReportedLatency(t *testing.T) {
	testkind.Timed(t)

	const pause = 600 * time.Millisecond
	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))
	p := plan(t, "set")
	p.Connections = 1
	p.Rate, p.Duration = 200, 2*time.Second

	first, free := proxy.Catch(wire.OpSetData)
	go func() {
		defer free()
		select {
		case <-first:
			time.Sleep(pause) // simulate a server pause
		case <-t.Context().Done():
		}
	}()

	result, err := load.Run(t.Context(), dial(proxy.Addr), "/", p)
	require.NoError(t, err)

	all, late := result.Requests[len(result.Requests)-1], int64(0)
	for _, b := range all.Spread {
		if b.UpTo > 100 {
			late += b.Count
		}
	}
	if want := int64((pause - 100*time.Millisecond).Seconds() * p.Rate); late < want {
		t.Errorf("%d requests took longer than 100 ms, want %d at least: %+v", late, want, all)
	}
	assert.Equal(t, int64(p.Rate*p.Duration.Seconds()), all.Answered+all.Failed+all.Unsent, "sum of answered, failed and unsent requests")
}

// waitForLoad waits until the load generator has finished its setup and started to create znodes.
func waitForLoad(t *testing.T, c *ops.Conn) {
	t.Helper()
	testwait.Until(t, "the run creates a znode", func() bool {
		return len(must.Get(c.Glob(t.Context(), "/zooctl-bench-*/w*"))(t)) > 0
	})
}

// On a busy server, Close can time out before the session's ephemeral znodes have been deleted.
func TestLoadTestDeletesItsZnodesEvenIfSessionsCloseSlowly(t *testing.T) {
	testkind.Slow(t)

	server := clustertest.Start(t, 1)
	conn := testzk.Dial(t, server)
	before := clustertest.Children(t, conn, "/")
	p := plan(t, "get")
	p.Connections = 1
	next, distant := server, wiretest.Distant(t, server, 1100*time.Millisecond)

	_, err := load.Run(t.Context(), func(context.Context) (*ops.Conn, error) {
		c := testzk.Dial(t, next)
		next = distant // slow down only the second session, which owns the ephemeral znodes
		return c, nil
	}, "/", p)

	after := clustertest.Children(t, conn, "/")
	assert.NoError(t, err, "cleanup after Run")
	assert.Equal(t, before, after, "children of / after Run")
}

func TestInterruptedLoadTestDeletesItsZnodes(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	before := clustertest.Children(t, conn, "/")
	why := errors.New("interrupted")

	for _, rate := range []float64{0, 0.001} { // the very low rate tests cancellation while all workers are idle between requests
		ctx, cancel := context.WithCancelCause(t.Context())
		p := plan(t, "create")
		p.Duration, p.Rate = time.Hour, rate

		done := make(chan error, 1)
		go func() {
			_, err := load.Run(ctx, dial(servers), "/", p)
			done <- err
		}()

		waitForLoad(t, conn)
		cancel(why)

		if err := <-done; !errors.Is(err, context.Canceled) {
			require.ErrorIs(t, err, why, "interrupted Run")
		}
		assert.Equal(t, before, clustertest.Children(t, conn, "/"), "children of / after Run")
	}
}

func TestLoadTestRejectsInvalidOrExcessiveParameters(t *testing.T) {
	for _, change := range []func(*load.Plan){
		func(p *load.Plan) { p.Znodes = 25001 },
		func(p *load.Plan) { p.Sizes = []int{1 << 20}; p.Znodes = 1000 },
		func(p *load.Plan) { p.Connections = 0 },
		func(p *load.Plan) { p.Rate = -1 },
		func(p *load.Plan) { p.Duration = 0 },
	} {
		p := plan(t, "get")
		change(&p)
		_, err := load.Run(t.Context(), nil, "/", p)
		assert.ErrorIs(t, err, load.ErrPlan, "Run /, %+v", p)
	}
}

func FuzzParseMix(f *testing.F) {
	f.Add("get=9,set")
	f.Add("ls=0")
	f.Fuzz(func(t *testing.T, s string) {
		m, err := load.ParseMix(s)
		if err != nil {
			return
		}
		again, err := load.ParseMix(m.String())
		assert.NoError(t, err, "ParseMix(%q)", s)
		assert.Equal(t, fmt.Sprint(m), fmt.Sprint(again), "ParseMix(%q)", s)
	})
}
