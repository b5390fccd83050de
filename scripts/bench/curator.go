package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
	"github.com/zooctl/zooctl/internal/testutil/meter"
	"github.com/zooctl/zooctl/localcluster"
)

const (
	curatorRounds = 3 // most of the time is the simulated delay, which hardly varies
	curatorSource = "scripts/bench/recipes/Recipes.java"
)

// The suffixes of the rows that hold the counts of a workload or a reaction.
const (
	tripsRowSuffix    = ", round trips"
	requestsRowSuffix = ", requests"
)

// recipeWorkload is a workload of the programs in the recipes directory, which describes the names.
type recipeWorkload struct {
	title, name       string
	workers, sessions int
	operations        int // in one run
	runs              int
	pause             time.Duration // before each run
}

func recipeWorkloads() []recipeWorkload {
	const untilIdle = 15 * countedRoundTrip // lets consumers and candidates start to wait

	return []recipeWorkload{
		{"lock and unlock, separate locks", "lock", 1, 1, 10, 1, 0},
		{"lock and unlock, separate locks", "lock", 100, 1, 300, 1, 0},
		{"lock and unlock, one lock", "contend", 10, 10, 20, 1, 0},
		{"acquire and release one of three permits", "permit", 10, 10, 20, 1, 0},
		{"hand over the leadership", "resign", 10, 10, 1, 3, untilIdle},
		{"increment a counter", "count", 1, 1, 10, 1, 0},
		{"increment a counter", "count", 50, 1, 50, 1, 0},
		{"push an item", "push", 1, 1, 10, 1, 0},
		{"push an item", "push", 100, 1, 300, 1, 0},
		{"take an item from a backlog", "take", 1, 1, 20, 1, 0},
		{"take an item from a backlog", "take", 100, 1, 1000, 1, 0},
		{"take an item from a backlog", "take", 10, 10, 50, 1, 0},
		{"deliver an item to an idle consumer", "deliver", 1, 1, 1, 3, untilIdle},
		{"deliver an item to an idle consumer", "deliver", 10, 10, 1, 3, untilIdle},
		{"deliver a burst to all idle consumers", "burst", 32, 1, 1, 1, untilIdle},
		{"deliver a burst to all idle consumers", "burst", 32, 32, 1, 1, untilIdle},
	}
}

// row returns the first cells of the workload's table row.
func (w recipeWorkload) row() string {
	return fmt.Sprintf("%s | %d | %d", w.title, w.workers, w.sessions)
}

// recipeProgram is a program that runs the workloads with one library.
type recipeProgram struct {
	title string
	argv  []string
}

// recipePrograms builds the Go program, and returns it along with the Java program that e has compiled.
func (e *benchEnv) recipePrograms(ctx context.Context) ([]recipeProgram, error) {
	exe, err := buildProgram(ctx, e.dir, module+"/scripts/bench/recipes")
	return []recipeProgram{
		{"zooctl", []string{exe}},
		{"Curator", []string{"java", "-XX:TieredStopAtLevel=1", "-cp", e.classpath, "Recipes"}},
	}, err
}

// measureCurator compares the Go recipes with Curator's on one Apache ZooKeeper server behind a slow link.
func measureCurator(ctx context.Context, o *options, stderr io.Writer) (_ string, err error) {
	java, err := javaVersion(ctx)
	if err != nil {
		return "", err
	}

	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 1, Engine: engineApache, Dist: o.apacheDir})
	if err != nil {
		return "", err
	}
	e := &ensemble{engineApache, cluster, status}
	defer func() { err = errors.Join(err, e.down()) }()

	var r results
	rounds := min(o.rounds, curatorRounds)
	err = withJavaClient(ctx, o, e, curatorSource, func(env benchEnv) error {
		programs, err := env.recipePrograms(ctx)
		if err != nil {
			return err
		}
		return r.compareRecipes(ctx, e.Servers[0], programs, recipeWorkloads(), rounds, stderr)
	})
	if err != nil {
		return "", err
	}

	setup := fmt.Sprintf("%s; %s on Java %s; rounds: %d.\n\n", describeMachine(), e.title(), java, rounds)
	return setup + r.curatorTable(recipeWorkloads()), nil
}

// compareRecipes lets the programs take turns at each workload, and adds the samples to r under their titles.
func (r *results) compareRecipes(ctx context.Context, server string, programs []recipeProgram, workloads []recipeWorkload, rounds int, stderr io.Writer) error {
	distant, stop, err := delayproxy.Start(server, countedRoundTrip/2)
	if err != nil {
		return err
	}
	defer stop()

	// The programs can share a proxy, because only one of them has sessions at a time.
	proxy, err := newTripCounter(new(meter.Meter), countedRoundTrip).addProcess(ctx, distant)
	if err != nil {
		return err
	}
	defer proxy.Close(0)

	var clients []*externalClient
	for _, p := range programs {
		client, err := startExternalClient(ctx, p.argv[0], append(p.argv[1:], proxy.Addr(), server)...)
		if err != nil {
			return err
		}
		defer client.stop()
		clients = append(clients, client)
	}

	for round := range rounds {
		for _, w := range workloads {
			for i, p := range programs {
				f := &sampleSet{title: p.title}
				if err := w.measure(ctx, clients[i], proxy, f); err != nil {
					return fmt.Errorf("%s, %s: %w", p.title, w.title, err)
				}
				r.add(p.title, f)
			}
		}
		fmt.Fprintf(stderr, "round %d of %d: recipes measured\n", round+1, rounds)
	}
	return nil
}

// measure runs the workload in a new znode, and adds the rate and the counts per operation to f.
func (w recipeWorkload) measure(ctx context.Context, client *externalClient, proxy *countedProcess, f *sampleSet) error {
	// A recipe that is stuck would block the benchmark forever.
	timeout := time.AfterFunc(ensembleTimeout, func() { _ = client.cmd.Process.Kill() })
	defer timeout.Stop()

	path := fmt.Sprint("/recipe", time.Now().UnixNano())
	if err := client.runMeasurement(fmt.Sprintf("%s %s %d %d %d", w.name, path, w.workers, w.sessions, w.operations)); err != nil {
		return err
	}

	var took time.Duration
	var trips, requests int
	for range w.runs {
		if err := pause(ctx, w.pause); err != nil {
			return err
		}

		began := proxy.counter.reset()
		if err := client.runMeasurement("run"); err != nil {
			return err
		}
		took += time.Since(began)
		trips += proxy.roundTrips()
		requests += proxy.counter.meter.Peek().Requests
	}

	operations := float64(w.runs * w.operations)
	f.add(w.row(), perSecond, operations/took.Seconds())
	f.add(w.row()+tripsRowSuffix, count, float64(trips)/operations)
	f.add(w.row()+requestsRowSuffix, count, float64(requests)/operations)
	return client.runMeasurement("close")
}

func (r *results) curatorTable(workloads []recipeWorkload) string {
	var b strings.Builder
	b.WriteString("| operation | workers | sessions | times as fast | round trips | with Curator | requests | with Curator |\n")
	b.WriteString("|---|---|---|---|---|---|---|---|\n")

	ours, theirs := r.values["zooctl"], r.values["Curator"]
	for _, w := range workloads {
		row := w.row()
		fmt.Fprintf(&b, "| %s | %s |", row, formatMedianRatio(valuesOf(ours[row]), valuesOf(theirs[row])))
		for _, suffix := range []string{tripsRowSuffix, requestsRowSuffix} {
			fmt.Fprintf(&b, " %s | %s |", formatCell(ours[row+suffix]), formatCell(theirs[row+suffix]))
		}
		b.WriteString("\n")
	}
	return b.String()
}
