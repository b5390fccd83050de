package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/ops"
)

const (
	diskZnodes  = 500_000
	diskUpdates = 150_000
	diskWriters = 200
)

// diskCommand is a benchmarked command that reads a ZooKeeper data directory, with its results.
type diskCommand struct {
	title    string
	argv     []string
	minLines int // minimum number of output lines

	cpu             []float64 // CPU seconds per round
	peakMemoryBytes int64
}

// measureDisk fills the data directory of an Apache ZooKeeper server, and then benchmarks the programs that
// read it. All transactions are in one log file, so that TxnLogToolkit starts and warms up its JVM only once.
func measureDisk(ctx context.Context, o *options, stderr io.Writer) (_ string, err error) {
	dir, err := os.MkdirTemp("", "zooctl-bench-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	zooctl, err := o.installZooctl(ctx, dir)
	if err != nil {
		return "", err
	}

	jars, err := filepath.Abs(filepath.Join(o.apacheDir, "lib"))
	if err != nil {
		return "", err
	}

	servers, err := apachetest.New(dir, jars, 0)
	if err != nil {
		return "", err
	}
	server := servers[0]
	version, err := populateDataDir(ctx, server)
	if err != nil {
		return "", err
	}

	cmds := diskCommands(zooctl, server)
	for round := range o.rounds {
		for _, cmd := range cmds {
			if err := cmd.run(ctx, dir); err != nil {
				return "", err
			}
		}
		fmt.Fprintf(stderr, "round %d of %d measured\n", round+1, o.rounds)
	}

	java, err := javaVersion(ctx)
	facts := fmt.Sprintf("%s; Apache ZooKeeper %s on Java %s; rounds: %d.", describeMachine(), version, java, o.rounds)
	return facts + "\n\n" + diskTable(cmds), err
}

// populateDataDir runs the server and sends writes to it, which leaves an empty snapshot and a single
// transaction log. It returns the server's version.
func populateDataDir(ctx context.Context, server *apachetest.Server) (string, error) {
	server.JVM = []string{"-Dzookeeper.snapCount=100000000", "-Dzookeeper.forceSync=no"}
	if err := server.Start(); err != nil {
		return "", err
	}
	defer server.Kill()

	srvr, err := server.WaitReady(ctx)
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, server.Log())
	}

	c, err := ops.Dial(ctx, ops.Config{Servers: []string{server.Address}, SessionTimeout: ensembleTimeout})
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }() // best effort

	value := bytes.Repeat([]byte("v"), valueSize)
	parent := func(n int) string { return fmt.Sprintf("/p%03d", n%(diskZnodes/treeWidth)) }
	path := func(n int) string { return fmt.Sprintf("%s/znode-%07d", parent(n), n) }
	create := func(path string) error {
		_, err := c.Create(ctx, path, value, ops.CreateOptions{})
		return err
	}

	err = errors.Join(
		inParallel(diskZnodes/treeWidth, func(n int) error { return create(parent(n)) }),
		inParallel(diskZnodes, func(n int) error { return create(path(n)) }),
		inParallel(diskUpdates, func(n int) error {
			_, err := c.Set(ctx, path(n), value, ops.Any)
			return err
		}))

	version, _, _ := strings.Cut(strings.TrimPrefix(srvr, "Zookeeper version: "), "-")
	return version, err
}

// inParallel calls write for each n in [0, count), from diskWriters goroutines. It returns the first error.
func inParallel(count int, write func(n int) error) error {
	var next atomic.Int64
	var writers sync.WaitGroup
	failures := make(chan error, diskWriters)
	for range diskWriters {
		writers.Go(func() {
			for n := int(next.Add(1)) - 1; n < count && len(failures) == 0; n = int(next.Add(1)) - 1 {
				if err := write(n); err != nil {
					failures <- err
				}
			}
		})
	}

	writers.Wait()
	close(failures)
	return <-failures
}

func diskCommands(zooctl string, server *apachetest.Server) []*diskCommand {
	const all = diskZnodes + diskUpdates
	data := server.DataDir()
	toolkit := "org.apache.zookeeper.server.persistence.TxnLogToolkit"
	return []*diskCommand{
		{title: "`TxnLogToolkit`", minLines: all, argv: []string{"java", "-cp", filepath.Join(server.Jars, "*"), toolkit, filepath.Join(data, "version-2", "log.1")}},
		{title: "`zooctl disk log DIR`", minLines: all, argv: []string{zooctl, "disk", "log", data}},
		{title: "`zooctl disk log DIR PATH`", minLines: 2, argv: []string{zooctl, "disk", "log", data, "/p007/znode-0000007"}},
		{title: "`zooctl disk check DIR`: replay, all digests", minLines: 1, argv: []string{zooctl, "disk", "check", data}},
		{title: "`zooctl cp disk:DIR:/p007 @FILE.json`: replay, 1,000 znodes", minLines: 1, argv: []string{zooctl, "cp", "--overwrite", "disk:" + data + ":/p007", "@part.json"}},
		{title: "`zooctl cp disk:DIR @FILE.json`: replay, all znodes", minLines: 1, argv: []string{zooctl, "cp", "--overwrite", "disk:" + data, "@all.json"}},
	}
}

// run runs the command once, and records its peak memory and CPU time. CPU time is less sensitive than wall
// time to other load on the machine.
func (c *diskCommand) run(ctx context.Context, dir string) error {
	out, err := os.Create(filepath.Join(dir, "out"))
	if err != nil {
		return err
	}
	defer out.Close()

	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.argv[0], c.argv[1:]...)
	cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=")
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, out, &stderr
	if err := cmd.Start(); err != nil {
		return err
	}

	peak := make(chan int64, 1)
	go func() { peak <- peakMemory(cmd.Process.Pid) }() // returns when the process exits
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%s: %w: %s", c.title, err, bytes.TrimSpace(stderr.Bytes()))
	}

	c.peakMemoryBytes = max(c.peakMemoryBytes, <-peak)
	c.cpu = append(c.cpu, (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())

	text, err := os.ReadFile(out.Name())
	if lines := bytes.Count(text, []byte("\n")); err == nil && lines < c.minLines {
		return fmt.Errorf("%s printed %d lines, not %d", c.title, lines, c.minLines)
	}
	return err
}

// diskTable renders the results. Commands that list all transactions are compared with the first command.
func diskTable(cmds []*diskCommand) string {
	var b strings.Builder
	b.WriteString("| command | CPU time | times as fast | peak memory |\n|---|---|---|---|\n")
	for i, c := range cmds {
		ratio := "–"
		if i > 0 && c.minLines == cmds[0].minLines {
			ratio = formatMedianRatio(cmds[0].cpu, c.cpu)
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", c.title, seconds.format(median(c.cpu)), ratio, memoryUse.format(float64(c.peakMemoryBytes)))
	}
	return b.String()
}
