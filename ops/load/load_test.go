package load_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/load"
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

// dialOne is dial with one server for each session. A client that knows several asks the next one, too, if the
// first is slow, and closes the session that it does not need: the servers count that request.
func dialOne(servers string) load.Dial {
	all, n := strings.Split(servers, ","), 0
	return func(ctx context.Context) (*ops.Conn, error) {
		n++
		return dial(all[n%len(all)])(ctx)
	}
}

// counter adds up a number that each server reports in the answer to mntr.
func counter(t *testing.T, servers, name string) (sum int64) {
	t.Helper()
	for server := range strings.SplitSeq(servers, ",") {
		conn, err := net.Dial("tcp", server)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(conn, "mntr")
		text, err := io.ReadAll(conn)
		_ = conn.Close()
		m := regexp.MustCompile(`(?m)^` + name + `\t(\d+)`).FindSubmatch(text)
		if err != nil || m == nil {
			t.Fatalf("no %s from %s: %v\n%s", name, server, err, text)
		}
		n, _ := strconv.ParseInt(string(m[1]), 10, 64)
		sum += n
	}
	return sum
}

// settled returns the counter when it stands still: the servers count a request after they have
// answered it.
func settled(t *testing.T, servers, name string) int64 {
	t.Helper()
	last, same := int64(-1), 0
	clustertest.Until(t, name+" stands still", func() bool {
		if now := counter(t, servers, name); now == last {
			same++
		} else {
			last, same = now, 0
		}
		return same == 20
	})
	return last
}

func TestCountsWhatTheServersCount(t *testing.T) {
	servers := clustertest.Start(t, 3)
	reads := func() int64 { return settled(t, servers, "zk_cnt_readlatency") }
	writes := func() int64 { return settled(t, servers, "zk_cnt_updatelatency") }
	for _, test := range []struct {
		served    func() int64
		mix, idle string
	}{{reads, "get=3,exists,ls", "set"}, {writes, "set,create", "get"}} {
		t.Run(test.mix, func(t *testing.T) {
			idle := plan(t, test.idle)
			idle.Rate, idle.Duration = 1, time.Nanosecond // one request of the other kind, and the same preparation
			grown := func(p load.Plan) (int64, *load.Result) {
				before := test.served()
				result, err := load.Run(t.Context(), dialOne(servers), "/", p)
				if err != nil {
					t.Fatal(err)
				}
				return test.served() - before, result
			}
			preparation, _ := grown(idle)
			served, result := grown(plan(t, test.mix))
			all := result.Requests[len(result.Requests)-1]
			if all.Op != load.All || all.Failed != 0 || all.Answered == 0 || all.Answered != served-preparation {
				t.Errorf("counted %+v, the servers %d, and %d without load", all, served, preparation)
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
	zk := clustertest.New(t)
	p := plan(t, "get=5,create")
	p.Rate, p.Duration = 200, 2*time.Second
	paused := make(chan time.Duration, 1)
	observer := zk.Connect()
	go func() {
		defer close(paused)
		if !measures(t.Context(), observer) {
			return
		}
		began := time.Now()
		zk.Pause("all")
		time.Sleep(600 * time.Millisecond) // the fault itself
		paused <- time.Since(began)
		zk.Heal()
	}()
	result, err := load.Run(t.Context(), dial(zk.Servers()), "/", p)
	if err != nil {
		t.Fatal(err)
	}
	all, late := result.Requests[len(result.Requests)-1], int64(0)
	for _, b := range all.Spread {
		if b.UpTo > 100 {
			late += b.Count
		}
	}
	length, ok := <-paused
	if want := int64((length - 200*time.Millisecond).Seconds() * p.Rate); !ok || late < want {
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
