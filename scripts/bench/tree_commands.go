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
	zkCliTree  = "/trees/zkcli"
)

// treeCommand is a program that reads a subtree.
type treeCommand struct {
	title           string
	tree            string
	znodes          int
	argv            []string
	wantExitCode    int // expected exit code
	isZooctl        bool
	printsEachZnode bool // the output must have at least one line per znode
	readsACLs       bool // compare the command with a client that only reads the ACLs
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
