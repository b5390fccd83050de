package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
	"github.com/zooctl/zooctl/ops"
)

const (
	choreRoundTrip = 50 * time.Millisecond
	choreZnodes    = 200

	// choreRuns limits the runs of zooctl. zkCli.sh runs only once, because it spends ten seconds or more on
	// round trips, whose duration hardly varies.
	choreRuns = 3
)

// chore is an everyday task that both zooctl and zkCli.sh perform on the children of one znode. In the commands,
// PARENT stands for that znode, and NAME and VALUE for the name and the value of a child.
type chore struct {
	title  string
	zooctl string

	// zkCli.sh has no patterns, so it lists the parent and then runs zkCliEach for every child.
	zkCliFirst, zkCliEach string

	wantZooctl, wantZkCli string // part of the output, with NAME and VALUE of the last child
	wantChildren          int    // of PARENT
	wantCopies            int    // children of PARENT-copy
}

func chores() []chore {
	return []chore{
		{
			title: "read the values", zooctl: "get PARENT/job-*", zkCliEach: "get PARENT/NAME",
			wantZooctl: "VALUE", wantZkCli: "VALUE", wantChildren: choreZnodes,
		},
		{
			title: "search the values", zooctl: "grep host=job-199 PARENT/job-*", zkCliEach: "get PARENT/NAME",
			wantZooctl: "VALUE", wantZkCli: "VALUE", wantChildren: choreZnodes,
		},
		{
			title: "show the sizes", zooctl: "du -s PARENT/job-*", zkCliEach: "stat PARENT/NAME",
			wantZooctl: "NAME", wantZkCli: fmt.Sprint("dataLength = ", valueSize), wantChildren: choreZnodes,
		},
		{
			title: "copy", zooctl: "cp PARENT PARENT-copy",
			zkCliFirst: "create PARENT-copy", zkCliEach: "get PARENT/NAME\ncreate PARENT-copy/NAME VALUE",
			wantChildren: choreZnodes, wantCopies: choreZnodes,
		},
		{title: "delete", zooctl: "rm -r PARENT/job-*", zkCliEach: "delete PARENT/NAME"},
	}
}

// expandChore replaces the placeholders in text, for the child of parent with the given index.
func expandChore(text, parent string, child int) string {
	name := fmt.Sprintf("job-%03d", child)
	value := "host=" + name + ","
	value += strings.Repeat("v", valueSize-len(value))
	return strings.NewReplacer("PARENT", parent, "NAME", name, "VALUE", value).Replace(text)
}

func (c *chore) zooctlCommand(zooctl, server, parent string) command {
	args := strings.Fields(expandChore(c.zooctl, parent, 0))
	return command{
		argv: slices.Concat([]string{zooctl, "-z", server}, args),
		want: expandChore(c.wantZooctl, parent, choreZnodes-1),
	}
}

// zkCliCommand returns a single zkCli.sh process that reads all of its commands from stdin.
func (c *chore) zkCliCommand(zkCli, server, parent string) command {
	lines := []string{"ls " + parent}
	if c.zkCliFirst != "" {
		lines = append(lines, expandChore(c.zkCliFirst, parent, 0))
	}
	for child := range choreZnodes {
		lines = append(lines, expandChore(c.zkCliEach, parent, child))
	}

	return command{
		argv:  []string{zkCli, "-server", server},
		stdin: strings.Join(lines, "\n") + "\nquit\n",
		want:  expandChore(c.wantZkCli, parent, choreZnodes-1),
	}
}

// measureChores times the chores on an Apache ZooKeeper follower behind a slow link.
func measureChores(ctx context.Context, o *options, stderr io.Writer) (string, error) {
	zkCli := findZkCli(o.apacheDir)
	if zkCli == "" {
		return "", errNoZkCli
	}
	runs := min(o.rounds, choreRuns)

	var rows []choreResult
	f, err := withWarmUp(atFollower(func(ctx context.Context, _ *options, _ *ensemble, b *treeTestbed, _ *sampleSet) error {
		server, stop, err := delayproxy.Start(b.server, choreRoundTrip/2)
		if err != nil {
			return err
		}
		defer stop()

		for i, c := range chores() {
			row := choreResult{chore: c}
			parent := fmt.Sprintf("/chore%d-zkcli", i)
			row.zkCliTime, err = c.measure(ctx, b, parent, c.zkCliCommand(zkCli, server, parent))
			if err != nil {
				return err
			}

			for run := range runs {
				parent := fmt.Sprintf("/chore%d-run%d", i, run)
				took, err := c.measure(ctx, b, parent, c.zooctlCommand(b.zooctl, server, parent))
				if err != nil {
					return err
				}
				row.zooctlTimes = append(row.zooctlTimes, took)
			}

			rows = append(rows, row)
			fmt.Fprintf(stderr, "measured: %s\n", c.title)
		}
		return nil
	})).runOn(ctx, o, engineApache)
	if err != nil {
		return "", err
	}

	return fmt.Sprintf("%s; %s on Java %s; runs: %d of zooctl, 1 of `zkCli.sh`.\n\n%s",
		describeMachine(), f.title, f.javaVersion, runs, choreTable(rows)), nil
}

// measure creates parent and its children, runs cmd, and returns its wall time in seconds.
func (c *chore) measure(ctx context.Context, b *treeTestbed, parent string, cmd command) (float64, error) {
	creates := []ops.Op{ops.CreateOp(parent, nil, ops.CreateOptions{})}
	for child := range choreZnodes {
		path, value := expandChore("PARENT/NAME", parent, child), expandChore("VALUE", parent, child)
		creates = append(creates, ops.CreateOp(path, []byte(value), ops.CreateOptions{}))
	}
	if _, err := b.conn.Multi(ctx, creates); err != nil {
		return 0, err
	}

	took, err := cmd.run(ctx, b.dir, (&testbed{dir: b.dir}).environment())
	if err != nil {
		return 0, err
	}

	// The exit code of zkCli.sh does not cover all of its commands, so check what they have done.
	for path, want := range map[string]int{parent: c.wantChildren, parent + "-copy": c.wantCopies} {
		names, _, err := b.conn.Children(ctx, path)
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return 0, err
		}
		if len(names) != want {
			return 0, fmt.Errorf("%s: %s has %d children, want %d", c.title, path, len(names), want)
		}
	}
	return took.Seconds(), nil
}

// choreResult holds the wall times of a chore, in seconds.
type choreResult struct {
	chore
	zkCliTime   float64
	zooctlTimes []float64
}

func choreTable(rows []choreResult) string {
	var b strings.Builder
	fmt.Fprintf(&b, "| %d znodes at %d ms | command | zooctl | `zkCli.sh` | times as fast |\n|---|---|---|---|---|\n",
		choreZnodes, choreRoundTrip.Milliseconds())

	asTyped := strings.NewReplacer("PARENT/job-*", "'/p/job-*'", "PARENT", "/p")
	for _, r := range rows {
		baseline := slices.Repeat([]float64{r.zkCliTime}, len(r.zooctlTimes))
		fmt.Fprintf(&b, "| %s | `%s` | %s | %s | %s |\n", r.title, asTyped.Replace(r.zooctl),
			seconds.format(median(r.zooctlTimes)), seconds.format(r.zkCliTime), formatMedianRatio(baseline, r.zooctlTimes))
	}
	return b.String()
}
