package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// treeWidth is the number of children of each parent in a measured subtree.
const treeWidth = 1000

// Titles of the baseline rows.
const (
	titleZkCliList = "`zkCli.sh ls -R`"
	titleGetACL    = "`getACL` of each znode, 64 in flight"
	titleCreate    = "transactions of 200 creates, 8 in flight"
)

// memoryRowSuffix is the suffix for the row with the peak memory of a command.
const memoryRowSuffix = ": memory"

// treeTestbed is the environment for subtree benchmarks.
type treeTestbed struct {
	dir, zooctl, server string
	conn                *ops.Conn
}

// atFollower returns a benchmark that runs measure with all clients connected to the same follower. With
// random servers, some clients would get a cold JVM and others a warm one.
func atFollower(measure func(context.Context, *options, *ensemble, *treeTestbed, *sampleSet) error) ensembleBenchmark {
	return func(ctx context.Context, o *options, e *ensemble, f *sampleSet) (err error) {
		dir, err := os.MkdirTemp("", "zooctl-bench-")
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

		zooctl, err := o.installZooctl(ctx, dir)
		if err != nil {
			return err
		}

		_, follower, err := e.leaderAndFollower()
		if err != nil {
			return err
		}
		c, err := ops.Dial(ctx, ops.Config{Servers: []string{follower.Address}, ConnectTimeout: ensembleTimeout})
		if err != nil {
			return err
		}
		defer func() { _ = c.Close() }() // best effort

		return measure(ctx, o, e, &treeTestbed{dir, zooctl, follower.Address, c}, f)
	}
}

// measure adds the rate and the peak memory of the command to f.
func (t *treeCommand) measure(ctx context.Context, c *ops.Conn, dir string, f *sampleSet) (err error) {
	var before time.Duration
	if t.readsACLs { // measure the baseline before and after, because Apache ZooKeeper speeds up over time
		if before, err = readACLs(ctx, c, t.tree); err != nil {
			return err
		}
	}

	took, peak, err := t.run(ctx, dir)
	if err != nil {
		return err
	}

	if t.readsACLs {
		after, err := readACLs(ctx, c, t.tree)
		if err != nil {
			return err
		}
		f.add(titleGetACL, perSecond, 2*float64(t.znodes)/(before+after).Seconds())
	}

	f.add(t.title, perSecond, float64(t.znodes)/took.Seconds())
	if t.isZooctl && peak > 0 {
		f.add(t.title+memoryRowSuffix, memoryUse, float64(peak))
	}
	return nil
}

// createTrees creates and populates the subtree that each command operates on.
func createTrees(ctx context.Context, e *ensemble, c *ops.Conn, cmds []treeCommand) error {
	leader, _, err := e.leaderAndFollower()
	if err != nil {
		return err
	}
	l := &treeLoader{addr: leader.Address}
	if err := l.connect(ctx); err != nil {
		return err
	}
	defer l.disconnect()

	for _, cmd := range cmds {
		if l.createdCount[cmd.tree] > 0 {
			continue
		}
		if _, err := c.Create(ctx, cmd.tree, nil, ops.CreateOptions{Parents: true}); err != nil {
			return err
		}
		if err := l.fill(ctx, cmd.tree, cmd.znodes, treeWidth); err != nil {
			return fmt.Errorf("%d znodes: %w", cmd.znodes, err)
		}
	}

	return c.Sync(ctx, "/trees")
}

// aclsInFlight is the number of concurrent requests in readACLs.
const aclsInFlight = 64

// readACLs returns the time that a minimal client needs to read all ACLs in a subtree.
func readACLs(ctx context.Context, c *ops.Conn, path string) (time.Duration, error) {
	all, err := c.List(ctx, []string{path}, ops.ListOptions{Recursive: true})
	if err != nil {
		return 0, err
	}

	s, err := newPipelinedSession(ctx, c.Server())
	if err != nil {
		return 0, err
	}
	g := &loadGenerator{sessions: []*pipelinedSession{s}}
	defer g.close()
	for range aclsInFlight {
		s.workers = append(s.workers, &worker{})
	}

	took, err := g.runWorkers(ctx, func(*worker) *task {
		if len(all) == 0 {
			return nil
		}
		next := all[0].Path
		all = all[1:]
		return &task{wire.OpGetACL, next, &wire.PathRequest{Path: next}}
	})
	if err != nil {
		return 0, err
	}
	return took.elapsed, nil
}

// treeTable renders the rates, their ratios to the last baseline above them, and the peak memory.
func (r *results) treeTable(engines []string) string {
	if len(r.rows) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("| znodes per second |")
	for _, e := range engines {
		fmt.Fprintf(&b, " %s | ratio | memory |", r.titles[e])
	}
	b.WriteString("\n|" + strings.Repeat("---|", 1+3*len(engines)) + "\n")

	baseline := ""
	for _, row := range r.rows {
		if strings.HasSuffix(row, memoryRowSuffix) {
			continue
		}
		if row == titleZkCliList || row == titleGetACL || row == titleCreate {
			baseline = row
		}

		fmt.Fprintf(&b, "| %s |", row)
		for _, e := range engines {
			values, ratio := r.values[e], "baseline"
			if row != baseline {
				ratio = formatMedianRatio(valuesOf(values[row]), valuesOf(values[baseline]))
			}
			fmt.Fprintf(&b, " %s | %s | %s |", formatCell(values[row]), ratio, formatCell(values[row+memoryRowSuffix]))
		}
		b.WriteString("\n")
	}
	return b.String()
}
