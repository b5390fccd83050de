package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// distinctPaths is the number of distinct paths that measureSummary sends through 'zooctl proxy --summary'.
const distinctPaths = 10_000_000

// runningProxy is a 'zooctl proxy --summary' process. Listen holds its addresses, decoded from its first JSON
// record.
type runningProxy struct {
	cmd    *exec.Cmd
	lines  *json.Decoder
	Listen []string
}

func startProxy(ctx context.Context, b *testbed, servers string) (*runningProxy, error) {
	cmd := exec.CommandContext(ctx, b.zooctl, "-z", servers, "proxy", "--summary", "-o", "json")
	cmd.Env, cmd.Stderr = append(os.Environ(), "HOME="+b.dir, "XDG_STATE_HOME="+b.dir, "XDG_CONFIG_HOME="+b.dir), os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}

	p := &runningProxy{cmd: cmd, lines: json.NewDecoder(out)}
	if err := p.lines.Decode(p); err != nil {
		p.kill()
		return nil, fmt.Errorf("proxy: %w", err)
	}
	return p, nil
}

func (p *runningProxy) kill() { _ = errors.Join(p.cmd.Process.Kill(), p.cmd.Wait()) } // the results have already been read

// Titles of the routes from a client to the servers.
const (
	throughProxy   = "through `proxy --summary`"
	throughHAProxy = "through HAProxy"
	direct         = "direct"
)

// measureProxy compares the throughput of Apache ZooKeeper with and without the proxy. HAProxy, which decodes
// nothing, shows the cost of any extra hop.
func measureProxy(ctx context.Context, o *options, stderr io.Writer, b *testbed) (string, error) {
	var r results
	compare := func(ctx context.Context, o *options, e *ensemble, _ *sampleSet) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		p, err := startProxy(ctx, b, strings.Join(e.Servers, ","))
		if err != nil {
			return err
		}
		defer p.kill()
		haproxy, err := startHAProxy(ctx, b.dir, e.Servers)
		if err != nil {
			return err
		}

		routes := []route{{throughProxy, p.Listen}, {direct, e.Servers}, {throughHAProxy, haproxy}}
		for round := range o.rounds {
			for _, sh := range []loadConcurrency{{connections, inFlight}, {1, 1}} {
				if err := measureRoutes(ctx, o, routes, sh, &r); err != nil {
					return err
				}
			}
			slices.Reverse(routes)
			fmt.Fprintf(stderr, "round %d of %d\n", round+1, o.rounds)
		}
		return nil
	}

	f, err := withWarmUp(compare).runOn(ctx, o, engineApache)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s; %s on Java %s; %d rounds of %v.\n\n%s\n%s", describeMachine(), f.title, f.javaVersion, o.rounds, o.duration,
		r.table([]string{throughProxy, direct}), r.table([]string{throughHAProxy, direct})), nil
}

// route is a way to reach the servers, either directly or through a proxy.
type route struct {
	title   string
	servers []string
}

// measureRoutes measures each operation on all routes before the next operation, so that ratios compare runs
// that are close in time.
func measureRoutes(ctx context.Context, o *options, routes []route, sh loadConcurrency, r *results) error {
	var generators []*loadGenerator
	for _, w := range routes {
		g, err := newGenerator(ctx, w.servers, sh)
		if err != nil {
			return err
		}
		defer g.close()
		generators = append(generators, g)
	}

	for _, op := range []operation{opCreate, opSet, opGet} {
		for i, g := range generators {
			t, err := g.run(ctx, op, o.duration)
			if err != nil {
				return err
			}
			f := &sampleSet{title: routes[i].title}
			f.add(fmt.Sprintf("%s, %d in flight", op, sh.workers), perSecond, t.rate(), t.p50(), t.p99())
			r.add(f.title, f)
		}
	}

	for _, g := range generators {
		if err := g.clear(ctx); err != nil {
			return err
		}
	}
	return nil
}

// measureSummary reads many distinct paths through the proxy and measures the proxy's peak memory.
func measureSummary(ctx context.Context, o *options, _ io.Writer, b *testbed) (string, error) {
	p, err := startProxy(ctx, b, b.servers)
	if err != nil {
		return "", err
	}
	defer p.kill()

	peak := make(chan int64, 1)
	go func() { peak <- peakMemory(p.cmd.Process.Pid) }() // returns when the proxy exits
	began := time.Now()
	if err := readDistinctPaths(ctx, p.Listen[0]); err != nil {
		return "", err
	}
	rate := distinctPaths / time.Since(began).Seconds()

	var summary struct {
		Rows []struct {
			Op    string
			Count int
		}
	}
	if err := errors.Join(p.cmd.Process.Signal(syscall.SIGTERM), p.lines.Decode(&summary)); err != nil {
		return "", err
	}

	counted := 0
	for _, row := range summary.Rows {
		if row.Op == "exists" {
			counted += row.Count
		}
	}
	if counted != distinctPaths {
		return "", fmt.Errorf("the summary counts %d of %d requests", counted, distinctPaths)
	}

	return fmt.Sprintf("%s.\n\n| distinct paths | rate | rows of the summary | peak memory of the proxy |\n|---|---|---|---|\n| %s | %s | %d | %s |\n",
		describeMachine(), formatCount(distinctPaths), perSecond.format(rate), len(summary.Rows), memoryUse.format(float64(<-peak))), nil
}

// nthPath returns a distinct path for each n. Half of the paths contain numbers, like those of real
// applications. The rest have no digits and few siblings, so the summary merges them only when it reaches its
// memory limit.
func nthPath(n int) string {
	if n%2 == 0 {
		return fmt.Sprintf("/tables/t%d/log/log-%010d", n%1000, n)
	}
	path := []byte("/names")
	for ; n > 0; n /= 26 {
		path = append(path, '/', 'n', byte('a'+n%26))
	}
	return string(path)
}

func readDistinctPaths(ctx context.Context, addr string) error {
	const batch = 500
	s := &rawSession{addr: addr}
	defer s.disconnect()
	if err := s.connect(ctx); err != nil {
		return err
	}

	var frames, reply []byte
	for first := 0; first < distinctPaths && ctx.Err() == nil; first += batch {
		frames = frames[:0]
		for n := first; n < first+batch; n++ {
			frames = append(frames, wire.Frame(&wire.RequestHeader{Xid: int32(n + 1), Op: wire.OpExists}, &wire.PathWatchRequest{Path: nthPath(n)})...)
		}

		err := s.conn.SetDeadline(time.Now().Add(s.timeout()))
		if err == nil {
			_, err = s.conn.Write(frames)
		}

		for i := 0; i < batch && err == nil; i++ {
			reply, err = wire.ReadFrame(s.conn, wire.DefaultMaxFrame, reply)
		}
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}
