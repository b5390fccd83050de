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
)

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
