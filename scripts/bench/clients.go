package main

import (
	"context"
	"fmt"
	"io"
	"slices"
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
