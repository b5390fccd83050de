package main

import (
	"context"
	"fmt"
	"time"
)

// The JVM's JIT compiler stays busy for hundreds of thousands of requests, during which a request takes about
// twice the CPU time. The warm-up sends batches with a fixed request mix and monitors their CPU time.
const (
	warmBatch      = 4 * warmZnodes * inFlight // requests in a batch
	warmZnodes     = 40                        // znodes that each worker creates, sets, gets and deletes per batch
	warmWindow     = 4                         // batches per window; the last two windows are compared
	warmMinBatches = 3 * warmWindow            // skips the initial plateau while the compiler is busy
	warmMaxBatches = 100
	warmTolerance  = 0.05
)

// withWarmUp returns a benchmark that warms up the servers before it runs measure.
func withWarmUp(measure ensembleBenchmark) ensembleBenchmark {
	return func(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
		if _, err := e.warmUp(ctx, o); err != nil {
			return err
		}
		return measure(ctx, o, e, f)
	}
}

// warmUp sends batches of requests until the servers' CPU time per request has stopped falling. It returns
// the CPU time per request for each batch, in seconds.
func (e *ensemble) warmUp(ctx context.Context, o *options) ([]float64, error) {
	if o.skipWarmUp {
		return nil, nil
	}

	g, err := newGenerator(ctx, e.Servers, loadConcurrency{connections, inFlight})
	if err != nil {
		return nil, err
	}
	defer g.close()

	var costs []float64
	for !hasLevelledOff(costs) {
		if len(costs) == warmMaxBatches {
			return nil, fmt.Errorf("warm-up: the cost of a request still falls after %d requests", len(costs)*warmBatch)
		}
		worked, err := e.runBatch(ctx, g)
		if err != nil {
			return nil, fmt.Errorf("warm-up: %w", err)
		}
		costs = append(costs, worked.Seconds()/warmBatch)
	}

	return costs, g.clear(ctx)
}

// runBatch sends one warm-up batch and returns the CPU time that the servers used for it.
func (e *ensemble) runBatch(ctx context.Context, g *loadGenerator) (time.Duration, error) {
	before, err := e.cpuTime()
	if err != nil {
		return 0, err
	}

	for _, op := range []operation{opCreate, opSet, opGet, opDelete} {
		_, err := g.runWorkers(ctx, func(w *worker) *task {
			if w.started >= warmZnodes {
				return nil
			}
			return g.next(w, op)
		})
		if err != nil {
			return 0, err
		}
	}

	after, err := e.cpuTime()
	return after - before, err
}

// hasLevelledOff reports whether the cost has stopped falling: the last window of batches is cheaper than the
// previous window by at most warmTolerance. It is always false before warmMinBatches.
func hasLevelledOff(costs []float64) bool {
	n := len(costs)
	if n < warmMinBatches {
		return false
	}
	return median(costs[n-warmWindow:]) >= (1-warmTolerance)*median(costs[n-2*warmWindow:n-warmWindow])
}

// describeWarmUp describes a warm-up for the results page.
func describeWarmUp(title string, costs []float64) string {
	n := len(costs)
	if n == 0 {
		return fmt.Sprintf("* %s: no warm-up.\n", title)
	}
	return fmt.Sprintf("* %s: %s requests of warm-up.\n  CPU per request was %s at its start and %s at its end.\n",
		title, formatCount(float64(n*warmBatch)), seconds.format(costs[0]), seconds.format(median(costs[n-warmWindow:])))
}
