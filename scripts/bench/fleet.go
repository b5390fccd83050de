package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/zooctl/zooctl/internal/testutil/meter"
	"github.com/zooctl/zooctl/localcluster"
)

// maxFleetProcesses limits memory use. Fleets mostly wait, so several are measured at the same time.
const maxFleetProcesses = 660

// fleetResult is the load that one fleet has caused.
type fleetResult struct {
	idle, busy meter.Load
	operations int
}

// measureFleets counts the traffic of each recipe on one Apache ZooKeeper server.
func measureFleets(ctx context.Context, o *options, stderr io.Writer) (_ string, err error) {
	selected, err := regexp.Compile(o.fleets)
	if err != nil {
		return "", err
	}

	dir, err := os.MkdirTemp("", "zooctl-bench-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	zooctl, err := o.installZooctl(ctx, dir)
	if err != nil {
		return "", err
	}

	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 1, Engine: engineApache, Dist: o.apacheDir})
	if err != nil {
		return "", err
	}
	e := &ensemble{engineApache, cluster, status}
	defer func() { err = errors.Join(err, e.down()) }()

	var fleets []*fleet
	var starting sync.Mutex
	room := semaphore.NewWeighted(maxFleetProcesses)
	group, running := errgroup.WithContext(ctx)
	for _, recipe := range fleetRecipes() {
		for _, size := range recipe.sizes() {
			weight := int64(min(size, maxFleetProcesses)) // the largest fleets run alone
			if !selected.MatchString(fmt.Sprint(recipe.title, " ", size)) || room.Acquire(running, weight) != nil {
				continue
			}

			path := fmt.Sprint("/fleet", len(fleets))
			f := &fleet{fleetRecipe: recipe, size: size, path: path, bed: testbed{dir: dir + path, zooctl: zooctl, servers: e.Servers[0]}}
			fleets = append(fleets, f)
			group.Go(func() error {
				defer room.Release(weight)
				if err := f.measure(running, o, &starting); err != nil {
					return fmt.Errorf("%s with %d clients: %w", f.title, size, err)
				}
				fmt.Fprintf(stderr, "%s with %d clients: %+v\n", f.title, size, f.fleetResult)
				return nil
			})
		}
	}
	if err := causeOf(ctx, group.Wait()); err != nil {
		return "", err
	}

	setup := fmt.Sprintf("%s; %s; idle for %.0f s; %v after each operation.\n\n", describeMachine(), e.title(), o.idleDuration.Seconds(), o.duration)
	return setup + fleetTables(fleets, o.idleDuration.Minutes()), nil
}

func fleetTables(fleets []*fleet, idleMinutes float64) string {
	var busy, idle strings.Builder
	busy.WriteString("| whole fleet, per operation | clients | requests | reads | writes | events | bytes |\n|---|---|---|---|---|---|---|\n")
	idle.WriteString("| one client, per idle minute | clients | requests | reads | writes | events | bytes | heartbeats | pings |\n|---|---|---|---|---|---|---|---|---|\n")

	row := func(table io.Writer, title string, size int, divisor float64, l meter.Load, more ...int) {
		fmt.Fprintf(table, "| %s | %d |", title, size)
		for _, n := range append([]int{l.Requests, l.Reads, l.Writes, l.Events, l.Bytes}, more...) {
			text := formatCount(float64(n) / divisor)
			if v := float64(n) / divisor; v < 10 {
				text = strings.TrimSuffix(fmt.Sprintf("%.1f", v), ".0")
			}
			fmt.Fprintf(table, " %s |", text)
		}
		fmt.Fprintln(table)
	}

	for _, f := range fleets {
		row(&busy, f.title+": "+f.operation, f.size, float64(f.operations), f.busy)
		if !f.neverIdle {
			row(&idle, f.title, f.size, idleMinutes*float64(f.size), f.idle, f.idle.Heartbeats, f.idle.Pings)
		}
	}
	return busy.String() + "\n" + idle.String()
}
