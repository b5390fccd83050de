package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/load"
)

const (
	latencyRounds      = 1
	latencyWarmUpRuns  = 8  // unmeasured runs per client, to warm up the JIT compiler
	latencyRuns        = 20 // measured runs per client
	latencyRunDuration = time.Second
	latencyConnections = 10 // the default of 'zooctl bench'
)

// Row name prefixes for the two clients whose latency measurements are compared.
const (
	zooctlRowPrefix = "zooctl "
	javaRowPrefix   = "Java "
)

// measureLatency checks that 'zooctl bench' reports the latency that applications see. It alternates short
// runs of 'zooctl bench' and a Java client, with the same request mix, at half the rate that both can reach.
func measureLatency(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
	return withJavaClient(ctx, o, e, "scripts/bench/latency/Latency.java", func(s benchEnv) error {
		plan := load.Plan{
			Mix: load.Mix{{Op: load.Get, Weight: 90}, {Op: load.Set, Weight: 10}}, Sizes: []int{valueSize}, Znodes: 1000,
			Connections: latencyConnections, InFlight: 1, Duration: latencyRunDuration,
		}

		java, err := startExternalClient(ctx, "java", "-cp", s.classpath, "Latency", strings.Join(s.Servers, ","), "/latency",
			fmt.Sprint(plan.Connections), fmt.Sprint(plan.Duration.Seconds()))
		if err != nil {
			return err
		}
		defer java.stop()

		reached := 0.0
		for range latencyWarmUpRuns {
			plan.Rate = 0
			ours, err := s.runZooctlLoad(ctx, plan)
			if err != nil {
				return err
			}
			theirs, err := java.runAtRate(ours.Rate)
			if err != nil {
				return err
			}
			reached = min(ours.Rate, theirs.Rate)
		}

		plan.Rate = reached / 2
		f.add("rate", perSecond, plan.Rate)
		for range latencyRuns {
			theirs, err := java.runAtRate(plan.Rate)
			if err != nil {
				return err
			}
			ours, err := s.runZooctlLoad(ctx, plan)
			if err != nil {
				return err
			}

			f.add(zooctlRowPrefix+"p50", seconds, ours.P50/1000)
			f.add(zooctlRowPrefix+"p99", seconds, ours.P99/1000)
			f.add(javaRowPrefix+"p50", seconds, theirs.P50/1000)
			f.add(javaRowPrefix+"p99", seconds, theirs.P99/1000)
		}
		return nil
	})
}

// runZooctlLoad generates the same load as 'zooctl bench' and returns the combined metrics of all requests.
func (e *benchEnv) runZooctlLoad(ctx context.Context, plan load.Plan) (load.Requests, error) {
	dialed := 0
	result, err := load.Run(ctx, func(ctx context.Context) (*ops.Conn, error) { dialed++; return e.dial(ctx, dialed) }, "/", plan)
	if err != nil {
		return load.Requests{}, err
	}
	all := result.Requests[len(result.Requests)-1]
	if all.Failed > 0 {
		err = fmt.Errorf("%d requests failed: %s", all.Failed, all.Why)
	}
	return all, err
}

// runAtRate has the client send requests at the given rate for one run, and returns its metrics.
func (c *externalClient) runAtRate(rate float64) (r load.Requests, err error) {
	err = c.runMeasurement(rate, &r.P50, &r.P99, &r.Rate)
	r.P50, r.P99 = 1000*r.P50, 1000*r.P99
	return r, err
}

// latencyTable compares the clients on each engine.
func (r *results) latencyTable(engines []string) string {
	var b strings.Builder
	b.WriteString("| half of the rate that both reach | `zooctl bench` | Java client | ratio |\n|---|---|---|---|\n")
	for _, e := range engines {
		for _, row := range []string{"p50", "p99"} {
			ours, theirs := r.values[e][zooctlRowPrefix+row], r.values[e][javaRowPrefix+row]
			fmt.Fprintf(&b, "| %s, %s: %s | %s | %s | %s |\n", r.titles[e], formatCell(r.values[e]["rate"]), row, formatCell(ours), formatCell(theirs), formatMedianRatio(valuesOf(ours), valuesOf(theirs)))
		}
	}
	return b.String()
}
