package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/localcluster"
)

// The server implementations (engines) to compare. The values are those of localcluster.Spec.Engine.
const (
	engineEmbedded = "embedded"
	engineApache   = "apache"
)

// ensembleSize is the number of servers of an ensemble.
const ensembleSize = 3

// idleTime is how long the servers are left idle after startup or load, before a measurement. Memory is
// measured after this pause rather than at its peak, which would penalize the faster engine for handling more
// requests.
const idleTime = 5 * time.Second

// pause sleeps for d, or until ctx is cancelled.
func pause(ctx context.Context, d time.Duration) error {
	if !await.Sleep(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}

// ensembleTimeout limits the start and the shutdown of an ensemble, and most other waits for a server or a
// process.
const ensembleTimeout = 2 * time.Minute

// ensemble is a running ensemble.
type ensemble struct {
	engine string
	*localcluster.Cluster
	localcluster.Status
}

// startEnsemble starts a temporary ensemble that is private to this process.
func startEnsemble(ctx context.Context, engine, dist string) (*ensemble, error) {
	ctx, cancel := context.WithTimeout(ctx, ensembleTimeout)
	defer cancel()
	spec := localcluster.Spec{Size: ensembleSize, Engine: engine, Fsync: true}
	if engine == engineApache {
		spec.Dist = dist
	}
	c, st, err := localcluster.Temporary(ctx, spec)
	if err != nil {
		return nil, fmt.Errorf("start: %w", err)
	}
	return &ensemble{engine, c, st}, nil
}

// down shuts the ensemble down, even if the run was cancelled.
func (e *ensemble) down() error {
	ctx, cancel := context.WithTimeout(context.Background(), ensembleTimeout)
	defer cancel()
	return e.Cluster.Down(ctx, false)
}

// logTails returns the end of each server's log for an error message: the logs are deleted with the ensemble.
func (e *ensemble) logTails() string {
	const lines, limit = 5, 64 << 10
	var b strings.Builder
	for _, n := range e.Nodes {
		text, err := os.ReadFile(filepath.Join(e.Status.Dir, "nodes", fmt.Sprint(n.ID), "log"))
		if err != nil {
			text = []byte(err.Error())
		}
		all := strings.Split(strings.TrimSpace(string(text[max(len(text)-limit, 0):])), "\n")
		for _, line := range all[max(len(all)-lines, 0):] {
			fmt.Fprintf(&b, "\n  server %d: %s", n.ID, line)
		}
	}
	return b.String()
}

// title returns the column heading for the engine.
func (e *ensemble) title() string {
	if e.engine == engineEmbedded {
		return engineEmbedded
	}
	version, _, _ := strings.Cut(e.Nodes[0].Version, "-") // drop the build ID
	return "Apache ZooKeeper " + version
}

// leaderAndFollower returns the leader and one follower.
func (e *ensemble) leaderAndFollower() (leader, follower localcluster.NodeStatus, err error) {
	for _, n := range e.Nodes {
		switch n.State {
		case "leader":
			leader = n
		case "follower":
			follower = n
		}
	}

	if leader.PID == 0 || follower.PID == 0 {
		return leader, follower, fmt.Errorf("no leader and follower among %+v", e.Nodes)
	}
	return leader, follower, nil
}

// ensembleBenchmark is a benchmark that needs a dedicated ensemble.
type ensembleBenchmark func(ctx context.Context, o *options, e *ensemble, f *sampleSet) error

// runOn starts an ensemble with the given engine, runs the benchmark once and returns its samples.
func (b ensembleBenchmark) runOn(ctx context.Context, o *options, engine string) (_ *sampleSet, err error) {
	e, err := startEnsemble(ctx, engine, o.apacheDir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil && ctx.Err() == nil {
			err = fmt.Errorf("%w%s", err, e.logTails())
		}
		err = errors.Join(err, e.down())
	}()

	f := &sampleSet{title: e.title()}
	if engine == engineApache {
		if f.javaVersion, err = javaVersion(ctx); err != nil {
			return nil, err
		}
	}
	return f, b(ctx, o, e, f)
}

// measureBasics measures startup time, memory use and failover time.
func measureBasics(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
	f.add("from `up` to a write that all three have", seconds, e.ReadyIn.Seconds())

	if o.wants(partMemory) {
		if err := e.recordMemory(f, "memory (PSS) when ready"); err != nil {
			return err
		}
		if err := e.measureThroughput(ctx, o, new(sampleSet)); err != nil {
			return err
		}
		if err := pause(ctx, idleTime); err != nil {
			return err
		}
		if err := e.recordMemory(f, fmt.Sprintf("memory (PSS) %v after the load", idleTime)); err != nil {
			return err
		}
	}

	if o.wants(partFailover) {
		times, err := e.measureFailovers(ctx)
		if err != nil {
			return fmt.Errorf("failover: %w", err)
		}
		f.add("leader killed (SIGKILL) → next write", seconds, median(times))
	}
	return nil
}

// measureThroughput measures create, set, get and delete with this program's load generator, and then deletes
// the znodes that it created.
func (e *ensemble) measureThroughput(ctx context.Context, o *options, f *sampleSet) error {
	g, err := newGenerator(ctx, e.Servers, loadConcurrency{connections, inFlight})
	if err != nil {
		return err
	}
	defer g.close()

	for _, op := range []operation{opCreate, opSet, opGet, opDelete} {
		before, err := e.cpuTime()
		if err != nil {
			return err
		}
		t, err := g.run(ctx, op, o.duration)
		if err != nil {
			return err
		}
		after, err := e.cpuTime()
		if err != nil {
			return err
		}

		f.add(fmt.Sprintf("%s, %d in flight", op, inFlight), perSecond, t.rate(), t.p50(), t.p99(), (after-before)/time.Duration(len(t.times)))
	}

	return g.clear(ctx)
}
