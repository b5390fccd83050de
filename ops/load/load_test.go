package load_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/load"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func plan(t *testing.T, mix string) load.Plan {
	t.Helper()
	m, err := load.ParseMix(mix)
	if err != nil {
		t.Fatal(err)
	}
	return load.Plan{Mix: m, Sizes: []int{10, 2000}, Znodes: 100, Connections: 5, InFlight: 2, Duration: 300 * time.Millisecond}
}

func dial(servers string) load.Dial {
	return func(ctx context.Context) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: 40 * time.Second})
	}
}

// A proxy counts the requests by their kind. The counters of mntr would mix them with those that open
// and close sessions, and grow some time after the answer.
func TestCountsWhatTheServersCount(t *testing.T) {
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
			idle.Rate, idle.Duration = 1, time.Nanosecond // one request of the other kind, and the same preparation
			run := func(p load.Plan) (served int64, result *load.Result) {
				proxy := wiretest.NewProxy(t, server)
				next := server // the first session only creates and deletes the folder
				result, err := load.Run(t.Context(), func(context.Context) (*ops.Conn, error) {
					c := clustertest.Dial(t, next)
					next = proxy.Addr
					return c, nil
				}, "/", p)
				if err != nil {
					t.Fatal(err)
				}
				for _, op := range test.kinds {
					served += int64(proxy.Peek()[op])
				}
				return served, result
			}
			preparation, _ := run(idle)
			served, result := run(plan(t, test.mix))
			all := result.Requests[len(result.Requests)-1]
			if all.Op != load.All || all.Failed != 0 || all.Answered == 0 || all.Answered != served-preparation {
				t.Errorf("counted %+v, the server got %d, and %d without load", all, served, preparation)
			}
			sum := int64(0)
			for _, b := range all.Spread {
				sum += b.Count
			}
			if sum != all.Answered {
				t.Errorf("the histogram has %d of %d requests", sum, all.Answered)
			}
		})
	}
}

// Clients that wait for their own answers only would have sent few requests in the pause.
func TestRateCountsWhatAPauseDelays(t *testing.T) {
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
			time.Sleep(pause) // the fault itself
		case <-t.Context().Done():
		}
	}()
	result, err := load.Run(t.Context(), dial(proxy.Addr), "/", p)
	if err != nil {
		t.Fatal(err)
	}
	all, late := result.Requests[len(result.Requests)-1], int64(0)
	for _, b := range all.Spread {
		if b.UpTo > 100 {
			late += b.Count
		}
	}
	if want := int64((pause - 100*time.Millisecond).Seconds() * p.Rate); late < want {
		t.Errorf("%d requests took longer than 100 ms, want %d at least: %+v", late, want, all)
	}
	if all.Answered+all.Failed+all.Unsent != int64(p.Rate*p.Duration.Seconds()) {
		t.Errorf("not every planned request is counted: %+v", all)
	}
}

// measures waits until a run creates znodes besides those that it prepares.
func measures(ctx context.Context, c *ops.Conn) bool {
	for {
		roots, err := c.Glob(ctx, "/zooctl-bench-*/w*")
		if err != nil || len(roots) > 0 {
			return err == nil
		}
	}
}

// A busy server ends a session, and deletes its znodes, later than Close waits for it.
func TestLeavesNothingWhenSessionsEndLate(t *testing.T) {
	testkind.Slow(t)
	server := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, server)
	before := clustertest.Children(t, conn, "/")
	p := plan(t, "get")
	p.Connections = 1
	next, distant := server, wiretest.Distant(t, server, 1100*time.Millisecond)
	_, err := load.Run(t.Context(), func(context.Context) (*ops.Conn, error) {
		c := clustertest.Dial(t, next)
		next = distant // the first session deletes the folder, the second one owns its znodes
		return c, nil
	}, "/", p)
	if after := clustertest.Children(t, conn, "/"); err != nil || !slices.Equal(after, before) {
		t.Errorf("left %q, %v", after, err)
	}
}

func TestLeavesNothing(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
	before := clustertest.Children(t, conn, "/")
	why := errors.New("interrupted")
	for _, rate := range []float64{0, 0.001} { // with the second one, all workers wait for a planned time
		ctx, cancel := context.WithCancelCause(t.Context())
		p := plan(t, "create")
		p.Duration, p.Rate = time.Hour, rate
		go func() {
			measures(t.Context(), conn)
			cancel(why)
		}()
		if _, err := load.Run(ctx, dial(servers), "/", p); !errors.Is(err, why) && !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		if after := clustertest.Children(t, conn, "/"); !slices.Equal(after, before) {
			t.Errorf("left %q", after)
		}
	}
}

func TestRefusesHarmfulPlans(t *testing.T) {
	for _, change := range []func(*load.Plan){
		func(p *load.Plan) { p.Znodes = 25001 },
		func(p *load.Plan) { p.Sizes = []int{1 << 20}; p.Znodes = 1000 },
		func(p *load.Plan) { p.Connections = 0 },
		func(p *load.Plan) { p.Rate = -1 },
		func(p *load.Plan) { p.Duration = 0 },
	} {
		p := plan(t, "get")
		change(&p)
		if _, err := load.Run(t.Context(), nil, "/", p); !errors.Is(err, load.ErrPlan) {
			t.Errorf("%+v: %v", p, err)
		}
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
		if again, err := load.ParseMix(m.String()); err != nil || fmt.Sprint(again) != fmt.Sprint(m) {
			t.Errorf("%q: %v, then %v, %v", s, m, again, err)
		}
	})
}
