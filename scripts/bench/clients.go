package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/zooctl/zooctl/localcluster"
)

// clientBenchmark measures one client library against one running ensemble.
type clientBenchmark struct {
	title      string
	warmUpRuns int // number of unmeasured warm-up runs
	measure    func(context.Context, *sampleSet) error
}

// engineSetup holds the client benchmarks for a warmed-up ensemble of one engine (zooctl's embedded server or
// Apache ZooKeeper).
type engineSetup struct {
	engine         string
	sampleTemplate sampleSet // copied for each measurement; has only the engine's title and Java version
	clients        []clientBenchmark
	warmUpSummary  string
}

// measureClients compares the server engines with each client library. Servers and clients keep running
// through all rounds, so that they stay warmed up. The ensemble that is not being measured hardly interferes,
// since it uses less than 1% of a core.
func measureClients(ctx context.Context, o *options, stderr io.Writer) (string, error) {
	var r results
	warmUps := ""
	err := withEngines(ctx, o, nil, func(setups []engineSetup) error {
		for _, s := range setups {
			warmUps += s.warmUpSummary
		}
		fmt.Fprint(stderr, warmUps)
		for round := range o.rounds {
			if err := clientRound(ctx, round, setups, &r); err != nil {
				return err
			}
			fmt.Fprintf(stderr, "round %d of %d is measured\n", round+1, o.rounds)
		}
		return nil
	})

	return describeSetup(o, &r) + "\n\n" + warmUps + "\n" + r.table(o.engines), err
}

// clientRound measures each client once on each engine. The order of clients and engines rotates with each
// round, to avoid ordering bias.
func clientRound(ctx context.Context, round int, setups []engineSetup, r *results) error {
	for i := range setups[0].clients {
		for _, s := range rotated(setups, round) {
			c := rotated(s.clients, round)[i]
			f := s.sampleTemplate
			if err := c.measure(ctx, &f); err != nil {
				return fmt.Errorf("%s on %s, round %d: %w", c.title, s.engine, round+1, err)
			}
			for j := range f.samples {
				f.samples[j].row = c.title + ": " + f.samples[j].row
			}
			r.add(s.engine, &f)
		}
	}
	return nil
}

func rotated[T any](all []T, by int) []T {
	by %= len(all)
	return slices.Concat(all[by:], all[:by])
}

// withEngines starts and warms up an ensemble for each engine, and calls use while all of them are running.
// It recurses once per engine, collecting the started ones in setups; the initial caller passes nil.
func withEngines(ctx context.Context, o *options, setups []engineSetup, use func([]engineSetup) error) error {
	if len(setups) == len(o.engines) {
		return use(setups)
	}

	var next ensembleBenchmark = func(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
		costs, err := e.warmUp(ctx, o)
		if err != nil {
			return err
		}

		return withClients(ctx, o, e, func(clients []clientBenchmark) error {
			clients = append(clients, singleWriter(e, o.duration))
			for _, c := range clients {
				for range c.warmUpRuns {
					if err := c.measure(ctx, new(sampleSet)); err != nil {
						return fmt.Errorf("warm-up of %s: %w", c.title, err)
					}
				}
			}

			return withEngines(ctx, o, append(setups, engineSetup{e.engine, *f, clients, describeWarmUp(f.title, costs)}), use)
		})
	}

	_, err := next.runOn(ctx, o, o.engines[len(setups)])
	return err
}

// singleWriter returns a benchmark of a client that waits for each write before it sends the next. It measures every
// server for the given time, because a write takes a different path on the leader than on a follower.
func singleWriter(e *ensemble, duration time.Duration) clientBenchmark {
	measure := func(ctx context.Context, f *sampleSet) error {
		st, err := e.Cluster.Status(ctx) // the roles may have changed under load
		if err != nil {
			return err
		}
		return measureSingleWrites(ctx, st.Nodes, duration, f)
	}

	// The ensemble's warm-up keeps the servers' queues full. The JVM must also compile the code that waits for requests.
	return clientBenchmark{title: "go-zookeeper, one write at a time", warmUpRuns: 2, measure: measure}
}

// measureSingleWrites records the rate of sequential creates on each server, starting with the leader.
func measureSingleWrites(ctx context.Context, nodes []localcluster.NodeStatus, duration time.Duration, f *sampleSet) error {
	var leaders, followers []string
	for _, n := range nodes {
		switch n.State {
		case "leader":
			leaders = append(leaders, n.Address)
		case "follower":
			followers = append(followers, n.Address)
		}
	}
	if len(leaders) != 1 || len(followers) != len(nodes)-1 {
		return fmt.Errorf("expected one leader and %d followers, got %+v", len(nodes)-1, nodes)
	}

	for i, server := range slices.Concat(leaders, followers) {
		role := "the leader"
		if i > 0 {
			role = fmt.Sprint("follower ", i)
		}

		rate, err := sequentialCreateRate(ctx, server, duration)
		if err != nil {
			return fmt.Errorf("on %s: %w", role, err)
		}
		f.add("create on "+role, perSecond, rate)
	}
	return nil
}

// sequentialCreateRate creates znodes one after the other on one server, and returns the creates per second. It
// creates at least one znode, and deletes the znodes afterwards.
func sequentialCreateRate(ctx context.Context, server string, duration time.Duration) (float64, error) {
	c, err := connect(ctx, server)
	if err != nil {
		return 0, err
	}
	defer c.Close()

	env := benchEnv{ensemble: &ensemble{Servers: []string{server}}, path: "/single"}
	if err := create(c, env.path, nil); err != nil {
		return 0, err
	}

	value := slices.Repeat([]byte("v"), valueSize)
	created := 0
	began := time.Now()
	for created == 0 || time.Since(began) < duration {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		if err := create(c, fmt.Sprintf("%s/%d", env.path, created), value); err != nil {
			return 0, err
		}
		created++
	}
	rate := float64(created) / time.Since(began).Seconds()

	return rate, env.deleteZnodes(ctx)
}
