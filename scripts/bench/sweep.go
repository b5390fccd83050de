package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/zooctl/zooctl/localcluster"
)

// sweepRequests is the number of requests that the benchmarked command sends. 'cluster run --sweep' reruns
// the command once for each request, with a fault injected into that request.
const sweepRequests = 20

// measureSweep compares the overhead of one run of a sweep with 'cluster run -- true'. The fault is a negligible
// delay, so the command does the same work in every run and its own time can be subtracted.
func measureSweep(ctx context.Context, o *options, _ io.Writer, b *testbed) (string, error) {
	scenario := []string{"sh", "-c", fmt.Sprintf(`yes stat / | head -%d | "$0" shell`, sweepRequests), b.zooctl}
	runs := max(o.runs/4, 1) // each sweep already averages over many runs
	cmds := []command{
		{argv: []string{b.zooctl, "cluster", "run", "--", "true"}, runs: runs},
		{argv: scenario, runs: runs},
		{
			argv: append([]string{b.zooctl, "cluster", "run", "--sweep=delay 1us exists", "--"}, scenario...),
			want: fmt.Sprintf("%d runs: %[1]d passed", sweepRequests), runs: runs,
		},
	}

	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 1}) // for timing the command alone, on the same kind of ensemble as in the sweep
	if err != nil {
		return "", err
	}
	err = runInterleaved(ctx, cmds, b.dir, append(b.environment(), "ZOOCTL_SERVERS="+status.Servers[0]))
	if err := errors.Join(err, cluster.Down(ctx, false)); err != nil {
		return "", err
	}

	empty, alone := cmds[0].times, cmds[1].times
	var perRun, overhead []float64
	for i, total := range cmds[2].times {
		perRun = append(perRun, total/(sweepRequests+1)) // +1 for the sweep's initial run without faults
		overhead = append(overhead, perRun[i]-alone[i])
	}

	text := fmt.Sprintf("%s; one server, fsync off; medians of %d sweeps.\n\n", describeMachine(), runs) +
		"| one run of a sweep | the command alone | overhead | `cluster run -- true` | ratio |\n|---|---|---|---|---|\n"
	for _, times := range [][]float64{perRun, alone, overhead, empty} {
		text += "| " + seconds.format(median(times)) + " "
	}
	return text + "| " + formatMedianRatio(overhead, empty) + " |\n", nil
}
