package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// treeWidth is how many siblings the znodes of a measured subtree have.
const treeWidth = 1000

// The programs that read or delete a subtree. Each has its own, with as many znodes as it can do in about a minute.
const (
	ownTree    = "/trees/zooctl"
	undoTree   = "/trees/undo" // few enough znodes that zooctl keeps them for undo
	zkCliTree  = "/trees/zkcli"
	kazooTree  = "/trees/kazoo"
	undoZnodes = 9_000
	maxZkCli   = 100_000
	maxKazoo   = 3_000
)

// The rows that others are compared with.
const (
	treeList   = "`zkCli.sh ls -R`"
	treeExport = "`zooctl export`, JSON with ACLs"
	treeDelete = "`zkCli.sh deleteall`"
)

// treeCommand is a program that reads or deletes a subtree.
type treeCommand struct {
	title  string
	tree   string
	znodes int
	argv   []string
	lines  bool // it prints a line for each znode, at least
	quick  bool // it takes less than a second, and can be run again
}

func (t *treeCommand) row() string {
	return fmt.Sprintf("%s, %s znodes", t.title, thousands(float64(t.znodes)))
}

// treeCommands returns the commands, each with what it is compared with before it.
func treeCommands(o *options, zooctl, servers string) []treeCommand {
	own := func(title string, args ...string) treeCommand {
		return treeCommand{title: title, tree: ownTree, znodes: o.znodes, quick: args[0] != "rm" && title != treeExport, argv: append([]string{zooctl, "-z", servers}, args...)}
	}
	java := func(title string, args ...string) treeCommand {
		return treeCommand{title: title, tree: zkCliTree, znodes: min(o.znodes, maxZkCli), argv: append([]string{zkCli(o.dist), "-server", servers}, args...)}
	}
	python := func(title, what string) treeCommand {
		return treeCommand{title: title, tree: kazooTree, znodes: min(o.znodes, maxKazoo), argv: []string{".cache/venv/bin/python", "scripts/bench/trees/trees.py", servers, what, kazooTree}}
	}
	theirList, list, kazooList := java(treeList, "ls", "-R", zkCliTree), own("`zooctl ls -R`", "ls", "-R", ownTree), python("kazoo, `get_children_async` of each", "read")
	theirList.lines, list.lines, kazooList.lines = true, true, true
	undoable := own("`zooctl rm -r`, kept for `undo`", "rm", "-r", undoTree)
	undoable.tree, undoable.znodes = undoTree, min(o.znodes, undoZnodes)
	return []treeCommand{
		theirList,
		list,
		own("`zooctl export --no-acl`, JSON", "export", ownTree, "-o", "json", "--no-acl"),
		own(treeExport, "export", ownTree, "-o", "json"),
		own("`zooctl find --name`", "find", ownTree, "--name", "*99"),
		own("`zooctl grep`", "grep", "nowhere", ownTree),
		own("`zooctl du`", "du", ownTree),
		kazooList,
		java(treeDelete, "deleteall", zkCliTree),
		own("`zooctl rm -r`", "rm", "-r", ownTree),
		undoable,
		python("kazoo, `delete(recursive=True)`", "delete"),
	}
}

// measureTrees runs commands that read or delete a subtree with many znodes.
func measureTrees(ctx context.Context, o *options, e *ensemble, f *figures) (err error) {
	dir, err := os.MkdirTemp("", "zooctl-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	zooctl, err := build(ctx, dir, "github.com/zooctl/zooctl/cmd/zooctl")
	if err != nil {
		return err
	}
	cmds := treeCommands(o, zooctl, strings.Join(e.Servers, ","))
	c, err := ops.Dial(ctx, ops.Config{Servers: e.Servers, ConnectTimeout: ensembleTimeout})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }() // nothing depends on it
	if err := growTrees(ctx, e, c, cmds); err != nil {
		return err
	}
	for _, cmd := range cmds {
		var before, after time.Duration // of reading the ACLs alone: Apache ZooKeeper gets faster while it runs
		if cmd.title == treeExport {
			if before, err = readACLs(ctx, c, cmd.tree); err != nil {
				return err
			}
		}
		var rates []float64
		for len(rates) == 0 || cmd.quick && len(rates) < 3 { // the first one of a kind finds cold servers
			took, err := cmd.run(ctx, dir)
			if err != nil {
				return err
			}
			rates = append(rates, float64(cmd.znodes)/took.Seconds())
		}
		f.add(cmd.row(), perSecond, median(rates))
		if cmd.title == treeExport {
			if after, err = readACLs(ctx, c, cmd.tree); err != nil {
				return err
			}
			f.add(fmt.Sprintf("`getACL` of each, %d under way", aclsUnderWay), perSecond, 2*float64(cmd.znodes)/(before+after).Seconds())
		}
	}
	return nil
}

// growTrees creates the subtrees.
func growTrees(ctx context.Context, e *ensemble, c *ops.Conn, cmds []treeCommand) error {
	leader, _, err := e.roles()
	if err != nil {
		return err
	}
	l := &loader{raw: raw{addr: leader.Address}}
	if err := l.connect(ctx); err != nil {
		return err
	}
	defer l.hangUp()
	for _, cmd := range cmds {
		if l.made[cmd.tree] > 0 {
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

// run runs the command once, from its start to its end, and checks its answer.
func (t *treeCommand) run(ctx context.Context, dir string) (time.Duration, error) {
	out, err := os.Create(filepath.Join(dir, "out"))
	if err != nil {
		return 0, err
	}
	defer func() { _ = out.Close() }() // it was read
	var talk bytes.Buffer
	cmd := exec.CommandContext(ctx, t.argv[0], t.argv[1:]...)
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOO_LOG_DIR="+dir)
	cmd.Stdout, cmd.Stderr = out, &talk
	began := time.Now()
	err = cmd.Run()
	took := time.Since(began)
	if err != nil && !(strings.Contains(t.title, "grep") && cmd.ProcessState.ExitCode() == 1) { // it finds nothing
		return 0, fmt.Errorf("%s: %w: %s", t.title, err, bytes.TrimSpace(talk.Bytes()))
	}
	if t.lines {
		text, err := os.ReadFile(out.Name())
		if lines := bytes.Count(text, []byte("\n")); err != nil || lines < t.znodes {
			return 0, fmt.Errorf("%s printed %d lines for %d znodes: %w", t.title, lines, t.znodes, err)
		}
	}
	return took, nil
}

// aclsUnderWay is how many requests a client has under way that reads ACLs and does nothing else.
const aclsUnderWay = 64

// readACLs returns the time that such a client takes for a subtree.
func readACLs(ctx context.Context, c *ops.Conn, path string) (time.Duration, error) {
	all, err := c.List(ctx, []string{path}, ops.ListOptions{Recursive: true})
	if err != nil {
		return 0, err
	}
	s, err := newStream(ctx, c.Server())
	if err != nil {
		return 0, err
	}
	g := &generator{streams: []*stream{s}}
	defer g.close()
	for range aclsUnderWay {
		s.workers = append(s.workers, &worker{})
	}
	took, err := g.each(ctx, func(*worker) *task {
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

// treeTable renders the rates, and how many times as fast each command is as that of zkCli.sh.
func (r *results) treeTable(engines []string) string {
	if len(r.rows) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("| znodes per second of the whole command |")
	for _, e := range engines {
		fmt.Fprintf(&b, " %s | times as fast as `zkCli.sh` |", r.titles[e])
	}
	b.WriteString("\n|" + strings.Repeat("---|", 1+2*len(engines)) + "\n")
	rival := ""
	for _, row := range r.rows {
		if strings.HasPrefix(row, treeList) || strings.HasPrefix(row, treeDelete) {
			rival = row
		}
		fmt.Fprintf(&b, "| %s |", row)
		for _, e := range engines {
			fmt.Fprintf(&b, " %s | %s |", cell(r.values[e][row]), ratioOf(valuesOf(r.values[e][row]), valuesOf(r.values[e][rival])))
		}
		b.WriteString("\n")
	}
	return b.String()
}
