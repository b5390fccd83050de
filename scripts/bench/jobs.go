package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// measureJobs compares the throughput of 'zooctl lock run' and 'etcdctl lock' when they run 'true' under one
// lock.
func measureJobs(ctx context.Context, o *options, stderr io.Writer, b *testbed) (string, error) {
	etcd, err := startEtcdCluster(ctx, b.dir, ensembleSize)
	if err != nil {
		return "", fmt.Errorf("etcd: %w", err)
	}
	version, err := etcdVersion(ctx)
	if err != nil {
		return "", err
	}

	lowerBoundExe, err := buildProgram(ctx, b.dir, module+"/scripts/bench/smalllock")
	if err != nil {
		return "", err
	}

	rates, err := compareJobs(ctx, o, stderr, b.environment(), []command{
		{title: "`zooctl lock run`, embedded", argv: []string{b.zooctl, "-z", b.servers, "lock", "run", "/job", "--", "true"}},
		{title: "minimal program, embedded", argv: []string{lowerBoundExe, b.servers, "/job", "true"}},
		{title: "`etcdctl lock` " + version, argv: []string{"etcdctl", "--endpoints", strings.Join(etcd, ","), "lock", "/job", "--", "true"}},
	})
	if err != nil {
		return "", err
	}

	footprints, err := b.footprintTable(ctx, "while one job runs", 1, []command{
		{title: "`zooctl lock run`", argv: b.zooctlArgv("lock", "run", "/weight", "--")},
		{title: "`etcdctl lock`", argv: []string{"etcdctl", "--endpoints", strings.Join(etcd, ","), "lock", "/weight", "--"}},
	})
	return rates + "\n" + footprints, err
}

// compareJobs compares the throughput of each command with that of the last command.
func compareJobs(ctx context.Context, o *options, stderr io.Writer, env []string, candidates []command) (string, error) {
	order := slices.Clone(candidates)
	var r results
	for round := range o.rounds + 1 { // round 0 is a warm-up
		for _, c := range order {
			f := &sampleSet{title: c.title}
			for _, scripts := range []int{1, 20} {
				rate, err := c.rate(ctx, env, scripts, o.duration)
				if err != nil {
					return "", err
				}
				f.add(fmt.Sprintf("competing scripts: %d", scripts), perSecond, rate)
			}
			if round > 0 {
				r.add(c.title, f)
			}
		}

		slices.Reverse(order)
		fmt.Fprintf(stderr, "round %d of %d\n", round, o.rounds)
	}

	text := fmt.Sprintf("%s; %d rounds of %v.\n", describeMachine(), o.rounds, o.duration)
	last := len(candidates) - 1
	for _, c := range candidates[:last] {
		text += "\n" + r.table([]string{c.title, candidates[last].title})
	}
	return text, nil
}

// rate returns the completed runs per second when the given number of concurrent scripts run the command in a
// loop.
func (c *command) rate(ctx context.Context, env []string, scripts int, length time.Duration) (float64, error) {
	errs := make([]error, scripts)
	var runs atomic.Int64
	var wg sync.WaitGroup
	began := time.Now()
	for i := range scripts {
		wg.Go(func() {
			for errs[i] == nil && time.Since(began) < length {
				_, errs[i] = c.run(ctx, "", env)
				runs.Add(1)
			}
		})
	}
	wg.Wait()

	return float64(runs.Load()) / time.Since(began).Seconds(), errors.Join(errs...)
}
