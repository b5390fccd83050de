package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
)

type metricRow struct {
	title string
	unit  unit
}

// libraryRows lists the metrics that are measured for each client library (go-zookeeper, kazoo and the Java
// client), in the order in which everyday.py and Everyday.java print them.
var libraryRows = []metricRow{
	{fmt.Sprintf("create, %d in flight", inFlight), perSecond},
	{fmt.Sprintf("set, %d in flight", inFlight), perSecond},
	{fmt.Sprintf("get, %d in flight", inFlight), perSecond},
	{fmt.Sprintf("delete, %d in flight", inFlight), perSecond},
	{"one create, no concurrent requests (p50)", seconds},
	{"one get, no concurrent requests (p50)", seconds},
}

// cpuCostRows are extra metrics for go-zookeeper only. They show how much of a write's CPU cost a faster server
// could save.
var cpuCostRows = []metricRow{{"CPU of the servers for a set", seconds}, {"CPU of the client for a set", seconds}}

// withClients prepares a benchmark for each client library on ensemble e, and calls use while the client
// processes are running. The libraries are used unmodified. Only the "batching client", this program's own
// load generator, combines requests into one network write.
func withClients(ctx context.Context, o *options, e *ensemble, use func([]clientBenchmark) error) error {
	// The latency of single requests is measured on the first server. Put a follower first, so that the role
	// is the same for both engines.
	_, follower, err := e.leaderAndFollower()
	if err != nil {
		return err
	}
	e.Servers = rotated(e.Servers, slices.Index(e.Servers, follower.Address))

	return withJavaClient(ctx, o, e, "scripts/bench/everyday/Everyday.java", func(s benchEnv) error {
		s.consumers = connections
		s.path = "/everyday"
		args := []string{strings.Join(s.Servers, ","), fmt.Sprint(connections), fmt.Sprint(s.duration.Seconds()), fmt.Sprint(inFlight)}

		kazoo, err := startExternalClient(ctx, ".cache/venv/bin/python", append([]string{"scripts/bench/everyday/everyday.py"}, args...)...)
		if err != nil {
			return err
		}
		defer kazoo.stop()

		java, err := startExternalClient(ctx, "java", append([]string{"-cp", s.classpath, "Everyday"}, args...)...)
		if err != nil {
			return err
		}
		defer java.stop()

		return use([]clientBenchmark{
			{"go-zookeeper", 1, s.recordLibraryMetrics(s.measureGoClient)},
			{"kazoo", 0, s.recordLibraryMetrics(s.measureExternalClient(kazoo))},
			{"Java client", 3, s.recordLibraryMetrics(s.measureExternalClient(java))},
			{"batching client", 0, func(ctx context.Context, f *sampleSet) error { return e.measureThroughput(ctx, o, f) }},
		})
	})
}

// recordLibraryMetrics returns a function that runs measure once, records its values under libraryRows and
// cpuCostRows, and deletes the test znodes.
func (e *benchEnv) recordLibraryMetrics(measure func(context.Context) ([]float64, error)) func(context.Context, *sampleSet) error {
	return func(ctx context.Context, f *sampleSet) error {
		values, err := measure(ctx)
		if err != nil {
			return err
		}
		rows := slices.Concat(libraryRows, cpuCostRows)
		for i, v := range values {
			f.add(rows[i].title, rows[i].unit, v)
		}
		return e.deleteZnodes(ctx)
	}
}

func (e *benchEnv) measureExternalClient(p *externalClient) func(context.Context) ([]float64, error) {
	return func(context.Context) ([]float64, error) {
		values := make([]float64, len(libraryRows))
		var numbers []any
		for i := range values {
			numbers = append(numbers, &values[i])
		}
		return values, p.runMeasurement(e.path, numbers...)
	}
}

// measureGoClient is the go-zookeeper equivalent of everyday.py and Everyday.java.
func (e *benchEnv) measureGoClient(ctx context.Context) ([]float64, error) {
	var clients []*zk.Conn
	for i := range e.consumers {
		c, err := connect(ctx, e.Servers[i%len(e.Servers)])
		if err != nil {
			return nil, err
		}
		defer c.Close()
		clients = append(clients, c)
	}

	top := e.path
	if err := create(clients[0], top, nil); err != nil {
		return nil, err
	}
	for _, c := range clients {
		if _, err := c.Sync(top); err != nil {
			return nil, err
		}
	}

	value := slices.Repeat([]byte("v"), valueSize)
	of := func(i int) *zk.Conn { return clients[i%len(clients)] }
	node := func(i int) string { return fmt.Sprintf("%s/%d", top, i) }

	made, creates, err := e.saturate(ctx, math.MaxInt, func(i int) error { return create(of(i), node(i), value) })
	if err != nil {
		return nil, err
	}
	whole := made - made%len(clients) // round down, so that each znode is always accessed by the same client
	if whole == 0 {
		return nil, fmt.Errorf("%d znodes were created in %v", made, e.duration)
	}

	sets, perSet, err := e.saturateWithCost(ctx, func(i int) error { _, err := of(i).Set(node(i%whole), value, -1); return err })
	if err != nil {
		return nil, err
	}
	_, gets, err := e.saturate(ctx, math.MaxInt, func(i int) error { _, _, err := of(i).Get(node(i % whole)); return err })
	if err != nil {
		return nil, err
	}
	_, deletes, err := e.saturate(ctx, made, func(i int) error { return of(i).Delete(node(i), -1) })
	if err != nil {
		return nil, err
	}

	one, err := e.medianLatency(ctx, func(i int) error { return create(of(0), fmt.Sprintf("%s/one-%d", top, i), value) })
	if err != nil {
		return nil, err
	}
	get, err := e.medianLatency(ctx, func(int) error { _, _, err := of(0).Get(top + "/one-0"); return err })
	return []float64{creates, sets, gets, deletes, one, get, perSet.servers, perSet.client}, err
}

// cpuCost is the CPU time of the servers and of the client, in seconds.
type cpuCost struct{ servers, client float64 }

// saturateWithCost is like saturate without a request limit. It also returns the CPU time per request.
func (e *benchEnv) saturateWithCost(ctx context.Context, op func(i int) error) (rate float64, each cpuCost, err error) {
	before, err := e.costSoFar()
	if err != nil {
		return 0, each, err
	}
	sent, rate, err := e.saturate(ctx, math.MaxInt, op)
	if err != nil {
		return 0, each, err
	}
	after, err := e.costSoFar()
	n := float64(sent)
	return rate, cpuCost{(after.servers - before.servers) / n, (after.client - before.client) / n}, err
}

func (e *benchEnv) costSoFar() (cpuCost, error) {
	servers, err := e.cpuTime()
	if err != nil {
		return cpuCost{}, err
	}
	client, err := processCPUTime(os.Getpid())
	return cpuCost{servers.Seconds(), client.Seconds()}, err
}

// saturate keeps inFlight calls of op running until e.duration has elapsed or limit calls have been made. It
// returns the number of calls and the calls per second.
func (e *benchEnv) saturate(ctx context.Context, limit int, op func(i int) error) (sent int, rate float64, err error) {
	var next atomic.Int64
	var over atomic.Bool
	began := time.Now()
	timer := time.AfterFunc(e.duration, func() { over.Store(true) })
	defer timer.Stop()

	errs := make([]error, inFlight)
	var wg sync.WaitGroup
	for w := range inFlight {
		wg.Go(func() { // exits when the time is up
			for !over.Load() && ctx.Err() == nil {
				i := int(next.Add(1) - 1)
				if i >= limit {
					return
				}
				if errs[w] = op(i); errs[w] != nil {
					over.Store(true)
				}
			}
		})
	}
	wg.Wait()

	sent = min(int(next.Load()), limit)
	rate = float64(sent) / time.Since(began).Seconds()
	if ctx.Err() != nil {
		return sent, rate, context.Cause(ctx)
	}
	return sent, rate, firstError(errs)
}

// medianLatency calls op sequentially and returns its median latency in seconds.
func (e *benchEnv) medianLatency(ctx context.Context, op func(i int) error) (float64, error) {
	var times []float64
	for end := time.Now().Add(e.duration / 4); time.Now().Before(end); {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		began := time.Now()
		if err := op(len(times)); err != nil {
			return 0, err
		}
		times = append(times, time.Since(began).Seconds())
	}
	return median(times), nil
}
