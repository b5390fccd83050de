package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Each benchmarked program gets its own subtree, sized so that the program finishes within about a minute.
const (
	zooctlTree = "/trees/zooctl"
	undoTree   = "/trees/undo"
	zkCliTree  = "/trees/zkcli"
	kazooTree  = "/trees/kazoo"

	undoZnodes  = 9_000 // small enough to fit in the undo journal
	zkCliZnodes = 100_000
	kazooZnodes = 3_000
)

// treeCommand is a program that reads or deletes a subtree.
type treeCommand struct {
	title           string
	tree            string
	znodes          int
	argv            []string
	wantExitCode    int // expected exit code
	isZooctl        bool
	printsEachZnode bool // the output must have at least one line per znode
	repeatable      bool // the command only reads, and is fast enough to be run several times
	readsACLs       bool // compare the command with a client that only reads the ACLs
}

// treeCommands returns the commands to benchmark. The order matters, because the table compares each command
// with the nearest baseline row above it, such as 'zkCli.sh ls -R'.
func treeCommands(zooctl, zkCli, server string, znodes int) []treeCommand {
	own := func(t treeCommand, args ...string) treeCommand {
		if t.tree == "" {
			t.tree, t.znodes = zooctlTree, znodes
		}
		t.isZooctl, t.argv = true, append(append([]string{zooctl, "-z", server}, args...), t.tree)
		return t
	}
	java := func(t treeCommand, args ...string) treeCommand {
		t.tree, t.znodes = zkCliTree, zkCliZnodes
		t.argv = append(append([]string{zkCli, "-server", server}, args...), t.tree)
		return t
	}
	python := func(t treeCommand, action string) treeCommand {
		t.tree, t.znodes = kazooTree, kazooZnodes
		t.argv = []string{".cache/venv/bin/python", "scripts/bench/trees/trees.py", server, action, t.tree}
		return t
	}

	all := []treeCommand{
		java(treeCommand{title: titleZkCliList, printsEachZnode: true}, "ls", "-R"),
		own(treeCommand{title: "`zooctl ls -R`", repeatable: true, printsEachZnode: true}, "ls", "-R"),
		own(treeCommand{title: "`zooctl status`", repeatable: true}, "status"),
		python(treeCommand{title: "kazoo, `get_children_async` of each", printsEachZnode: true}, "read"),
		own(treeCommand{title: "`zooctl export`, JSON with ACLs", readsACLs: true, printsEachZnode: true}, "export", "-o", "json"),
		java(treeCommand{title: titleZkCliDelete}, "deleteall"),
		own(treeCommand{title: "`zooctl rm -r`"}, "rm", "-r"),
		own(treeCommand{title: "`zooctl rm -r`, kept for `undo`", tree: undoTree, znodes: undoZnodes}, "rm", "-r"),
		python(treeCommand{title: "kazoo, `delete(recursive=True)`"}, "delete"),
	}

	for i, t := range all {
		if t.znodes != znodes {
			all[i].title += ", " + formatCount(float64(t.znodes)) + " znodes"
		}
	}
	return all
}

// run runs the command once and checks its exit code and output. It returns the wall time and the peak memory
// in bytes.
func (t *treeCommand) run(ctx context.Context, dir string) (time.Duration, int64, error) {
	out, err := os.Create(filepath.Join(dir, "out"))
	if err != nil {
		return 0, 0, err
	}
	defer out.Close()
	defer func() { _ = os.Remove(out.Name()) }() // otherwise the kernel would flush the file to disk during the next measurement

	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, t.argv[0], t.argv[1:]...)
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOO_LOG_DIR="+dir)
	cmd.Stdout, cmd.Stderr = out, &stderr

	began := time.Now()
	if err := cmd.Start(); err != nil {
		return 0, 0, fmt.Errorf("%s: %w", t.title, err)
	}
	peak := make(chan int64)
	go func() { peak <- peakMemory(cmd.Process.Pid) }() // returns when the process exits
	_ = cmd.Wait()                                      // the status is checked below
	took, memory := time.Since(began), <-peak

	if cmd.ProcessState.ExitCode() != t.wantExitCode {
		return 0, 0, fmt.Errorf("%s: %v: %s", t.title, cmd.ProcessState, bytes.TrimSpace(stderr.Bytes()))
	}

	if t.printsEachZnode {
		text, err := os.ReadFile(out.Name())
		if err != nil {
			return 0, 0, err
		}
		if lines := bytes.Count(text, []byte("\n")); lines < t.znodes {
			return 0, 0, fmt.Errorf("%s printed %d lines for %d znodes", t.title, lines, t.znodes)
		}
	}
	return took, memory, nil
}

// peakMemory polls the peak RSS of a process until it exits. It returns bytes, or 0 if unknown. A child's
// rusage cannot be used, because it includes the memory that the child shares with this process until exec.
func peakMemory(pid int) int64 {
	var kB int64
	for ; ; time.Sleep(20 * time.Millisecond) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // empty once the process is gone
		_, rest, _ := strings.Cut(string(status), "VmHWM:")
		if _, err := fmt.Sscan(rest, &kB); err != nil {
			return kB << 10
		}
	}
}
