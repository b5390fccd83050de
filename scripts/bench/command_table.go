package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
)

// minHighLatencyRuns is the minimum number of runs with simulated network latency, unless -runs is lower. It
// is small because those times vary little.
const minHighLatencyRuns = 7

// measureCommands times interleaved runs of the commands, first on loopback and then with simulated network
// latency.
func measureCommands(ctx context.Context, o *options, stderr io.Writer, b *testbed) (string, error) {
	small, err := buildProgram(ctx, b.dir, module+"/scripts/bench/small")
	if err != nil {
		return "", err
	}
	lowerBoundExe, err := buildWithLibraries(ctx, b.dir, module+"/scripts/bench/small")
	if err != nil {
		return "", err
	}

	script := findZkCli(o.apacheDir)
	if script == "" {
		return "", errNoZkCli
	}

	etcd, version, err := prepareCommands(ctx, b)
	if err != nil {
		return "", err
	}

	farServers, err := withLatency(ctx, b.servers)
	if err != nil {
		return "", err
	}
	farEtcd, err := withLatency(ctx, etcd)
	if err != nil {
		return "", err
	}

	farRuns := min(o.runs, max(minHighLatencyRuns, o.rounds))
	programs := clientPrograms{zooctl: b.zooctl, minimal: small, minimalWithLibraries: lowerBoundExe, zkCli: script}
	loopback, delayed := programs.commands(b.servers, etcd, o.runs), programs.commands(farServers, farEtcd, farRuns)
	for _, cmds := range [][]command{loopback, delayed} {
		if err := runInterleaved(ctx, cmds, b.dir, b.environment()); err != nil {
			return "", err
		}
		fmt.Fprintf(stderr, "%d runs of each command\n", cmds[0].runs)
	}

	return fmt.Sprintf("%s; etcd %s; medians of %d alternating runs at 0 ms (%d of `zkCli.sh`), and of %d at 30 ms.\n\n%s",
		describeMachine(), version, o.runs, min(zkCliRuns, o.runs), farRuns, commandTable(loopback, delayed)), nil
}

// prepareCommands starts etcd and writes the data that the commands read. It returns etcd's addresses and
// version.
func prepareCommands(ctx context.Context, b *testbed) (etcd, version string, err error) {
	value := strings.Repeat("v", valueSize)
	for path, data := range map[string]string{"/bench-get": value, "/bench-lock": ""} {
		if err := create(b.conn, path, []byte(data)); err != nil {
			return "", "", err
		}
	}

	urls, err := startEtcdCluster(ctx, b.dir, ensembleSize)
	if err != nil {
		return "", "", fmt.Errorf("etcd: %w", err)
	}
	if err := putEtcd(ctx, urls[0], value); err != nil {
		return "", "", err
	}

	version, err = etcdVersion(ctx)
	return strings.ReplaceAll(strings.Join(urls, ","), "http://", ""), version, err
}

// clientPrograms holds the paths of the executables to compare. minimal is scripts/bench/small, and
// minimalWithLibraries is the same program linked with zooctl's dependencies.
type clientPrograms struct{ zooctl, minimal, minimalWithLibraries, zkCli string }

func (p clientPrograms) commands(servers, etcd string, runs int) []command {
	value := strings.Repeat("v", valueSize)
	ours := func(args ...string) []string { return slices.Concat([]string{p.zooctl, "-z", servers}, args) }
	theirs := func(args ...string) []string { return slices.Concat([]string{"etcdctl", "--endpoints", etcd}, args) }

	return []command{
		{title: "smallest Go program on go-zookeeper: connect, get, print", argv: []string{p.minimal, servers, "/bench-get"}, want: value, exact: true, runs: runs},
		{title: "the same program linked with zooctl's libraries", argv: []string{p.minimalWithLibraries, servers, "/bench-get"}, want: value, exact: true, runs: runs},
		{title: "`zooctl get`", argv: ours("get", "/bench-get"), want: value, exact: true, runs: runs},
		{title: "`etcdctl get`", argv: theirs("get", etcdKey), want: value, runs: runs},
		{title: "`zkCli.sh get`", argv: []string{p.zkCli, "-server", servers, "get", "/bench-get"}, want: value, runs: min(zkCliRuns, runs)},
		{title: "`zooctl lock run … -- true`", argv: ours("lock", "run", "/bench-lock", "--", "true"), exact: true, runs: runs},
		{title: "`etcdctl lock … -- true`", argv: theirs("lock", "/bench-lock", "--", "true"), runs: runs},
		{title: "`zooctl queue push`", argv: ours("queue", "push", "/bench-queue", value), runs: runs},
		{title: "`zooctl queue pop`", argv: ours("queue", "pop", "/bench-queue"), want: value, runs: runs},
		{title: "`zooctl counter next`", argv: ours("counter", "next", "/bench-counter"), runs: runs},
		{title: "`zooctl version` (startup only)", argv: []string{p.zooctl, "version"}, want: "version", runs: runs},
	}
}

// commandTable renders the wall times with and without network latency, and their ratios to the first
// command. Each ratio is computed from runs of the same iteration.
func commandTable(loopback, delayed []command) string {
	var b strings.Builder
	b.WriteString("| command | at 0 ms | ratio to row 1 | at 30 ms | ratio to row 1 | round trips |\n|---|---|---|---|---|---|\n")
	for i, c := range loopback {
		fmt.Fprintf(&b, "| %s |", c.title)
		for _, cmds := range [][]command{loopback, delayed} {
			fmt.Fprintf(&b, " %s | **%s** |", seconds.format(median(cmds[i].times)), formatRatio(median(ratios(cmds[i].times, cmds[0].times))))
		}
		fmt.Fprintf(&b, " %.1f |\n", max(0, median(delayed[i].times)-median(c.times))/simulatedRoundTrip.Seconds())
	}
	return b.String()
}
