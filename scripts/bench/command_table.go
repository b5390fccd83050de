package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
)

// minFarRuns is the minimum number of runs with simulated network latency. It is small because those times
// vary little.
const minFarRuns = 7

// measureCommands times interleaved runs of the commands, first on loopback and then with simulated network
// latency.
func measureCommands(ctx context.Context, o *options, stderr io.Writer, b *testbed) (string, error) {
	small, err := build(ctx, b.dir, module+"/scripts/bench/small")
	if err != nil {
		return "", err
	}
	floor, err := buildWithLibraries(ctx, b.dir, module+"/scripts/bench/small")
	if err != nil {
		return "", err
	}
	script := zkCli(o.dist)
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
	farRuns := min(o.runs, max(minFarRuns, o.rounds))
	programs := clientPrograms{zooctl: b.zooctl, small: small, floor: floor, zkCli: script}
	near, far := programs.commands(b.servers, etcd, o.runs), programs.commands(farServers, farEtcd, farRuns)
	for _, cmds := range [][]command{near, far} {
		if err := runAll(ctx, cmds, b.dir, b.environment()); err != nil {
			return "", err
		}
		fmt.Fprintf(stderr, "%d runs of each command\n", cmds[0].runs)
	}
	return fmt.Sprintf("%s; etcd %s; medians of %d runs in turn at 0 ms (%d of `zkCli.sh`), and of %d at 30 ms.\n\n%s",
		machine(), version, o.runs, min(zkCliRuns, o.runs), farRuns, commandTable(near, far)), nil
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
	urls, err := startEtcds(ctx, b.dir, ensembleSize)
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
type clientPrograms struct{ zooctl, small, floor, zkCli string }

func (p clientPrograms) commands(servers, etcd string, runs int) []command {
	value := strings.Repeat("v", valueSize)
	ours := func(args ...string) []string { return slices.Concat([]string{p.zooctl, "-z", servers}, args) }
	theirs := func(args ...string) []string { return slices.Concat([]string{"etcdctl", "--endpoints", etcd}, args) }
	return []command{
		{title: "smallest Go program on go-zookeeper: connect, get, print", argv: []string{p.small, servers, "/bench-get"}, want: value, exact: true, runs: runs},
		{title: "the same with zooctl's libraries, unused: the floor", argv: []string{p.floor, servers, "/bench-get"}, want: value, exact: true, runs: runs},
		{title: "`zooctl get`", argv: ours("get", "/bench-get"), want: value, exact: true, runs: runs},
		{title: "`etcdctl get`", argv: theirs("get", etcdKey), want: value, runs: runs},
		{title: "`zkCli.sh get`", argv: []string{p.zkCli, "-server", servers, "get", "/bench-get"}, want: value, runs: min(zkCliRuns, runs)},
		{title: "`zooctl lock run … -- true`", argv: ours("lock", "run", "/bench-lock", "--", "true"), exact: true, runs: runs},
		{title: "`etcdctl lock … -- true`", argv: theirs("lock", "/bench-lock", "--", "true"), runs: runs},
		{title: "`zooctl queue push`", argv: ours("queue", "push", "/bench-queue", value), runs: runs},
		{title: "`zooctl queue pop`", argv: ours("queue", "pop", "/bench-queue"), want: value, runs: runs},
		{title: "`zooctl counter next`", argv: ours("counter", "next", "/bench-counter"), runs: runs},
		{title: "`zooctl version`: the start alone", argv: []string{p.zooctl, "version"}, want: "version", runs: runs},
	}
}

// commandTable renders the wall times with and without network latency, and their ratios to the first
// command. Each ratio is computed from runs of the same iteration.
func commandTable(near, far []command) string {
	var b strings.Builder
	b.WriteString("| command | at 0 ms | to the first | at 30 ms | to the first | round trips |\n|---|---|---|---|---|---|\n")
	for i, c := range near {
		fmt.Fprintf(&b, "| %s |", c.title)
		for _, cmds := range [][]command{near, far} {
			fmt.Fprintf(&b, " %s | **%s** |", seconds.format(median(cmds[i].times)), formatRatio(median(ratios(cmds[i].times, cmds[0].times))))
		}
		fmt.Fprintf(&b, " %.1f |\n", max(0, median(far[i].times)-median(c.times))/farRoundTrip.Seconds())
	}
	return b.String()
}
