package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

// watchWrites is the number of changes per watcher and round.
const watchWrites = 1000

// etcdKey is the etcd key that the benchmarks read, write and watch.
const etcdKey = "bench"

// watcher is a running program that prints the changes to a znode or etcd key. Its write function causes such
// a change.
type watcher struct {
	command

	write func(ctx context.Context, value string) error
	lines *bufio.Reader
}

// measureWatches measures the time from sending a write until a watching program prints it. zooctl and kazoo
// use the embedded ensemble, and etcdctl uses one etcd server. All watchers run at the same time, and the
// writes go to them round-robin.
func measureWatches(ctx context.Context, o *options, stderr io.Writer, b *testbed) ([]command, error) {
	all := []*watcher{
		{command: command{title: "`zooctl watch --values`", argv: []string{b.zooctl, "-z", b.servers, "watch", "--values", "/bench-zooctl"}}, write: setter(b.conn, "/bench-zooctl")},
		{command: command{title: "kazoo's DataWatch", argv: []string{".cache/venv/bin/python", "scripts/bench/watches/watch.py", b.servers, "/bench-kazoo"}}, write: setter(b.conn, "/bench-kazoo")},
	}

	for _, path := range []string{"/bench-zooctl", "/bench-kazoo"} {
		if err := create(b.conn, path, nil); err != nil {
			return nil, err
		}
	}

	etcd, err := startEtcd(ctx, b.dir)
	if err != nil {
		fmt.Fprintln(stderr, "etcd is not measured:", err)
	} else {
		all = append(all, &watcher{
			command: command{title: "`etcdctl watch`, of a single server", argv: etcdctl(etcd, "watch", etcdKey)},
			write:   func(ctx context.Context, value string) error { return putEtcd(ctx, etcd, value) },
		})
	}

	for _, w := range all {
		out, err := startWithAutoKill(ctx, w.argv...)
		if err != nil {
			return nil, err
		}
		w.lines = bufio.NewReader(out)
		if err := w.awaitReady(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", w.title, err)
		}
	}

	var cmds []command
	for i := range o.rounds * watchWrites {
		for _, w := range all {
			took, err := w.timeUntilPrinted(ctx, fmt.Sprintf("change-%07d.", i))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", w.title, err)
			}
			w.times = append(w.times, took.Seconds())
		}
	}

	for _, w := range all {
		cmds = append(cmds, w.command)
	}
	return cmds, nil
}

func setter(c *zk.Conn, path string) func(context.Context, string) error {
	return func(_ context.Context, value string) error {
		_, err := c.Set(path, []byte(value), -1)
		return err
	}
}

// startWithAutoKill starts a program that cannot outlive ctx or this process, and returns its stdout. A wrapper
// shell kills the program when its stdin, a pipe from this process, is closed.
func startWithAutoKill(ctx context.Context, argv ...string) (io.Reader, error) {
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", `"$@" & read _; kill $!`, "sh"}, argv...)...)
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	cmd.Cancel = in.Close
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}

	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() { _ = cmd.Wait() }() // returns after ctx is cancelled
	return out, nil
}

// awaitReady writes a value repeatedly until the program prints it, which shows that its watch is
// established.
func (w *watcher) awaitReady(ctx context.Context) error {
	seen := make(chan error, 1)
	go func() { seen <- w.readUntil("ready") }() // returns at the latest when the program exits

	for end := time.Now().Add(ensembleTimeout); time.Now().Before(end); {
		if err := w.write(ctx, "ready"); err != nil {
			return err
		}
		select {
		case err := <-seen:
			if err != nil {
				return err
			}
			// Drain the output of any remaining "ready" writes.
			_, err = w.timeUntilPrinted(ctx, "steady.")
			return err
		case <-time.After(100 * time.Millisecond):
		}
	}
	return errors.New("timed out waiting for output")
}

// timeUntilPrinted writes a value and returns the time until the write has been both acknowledged and
// printed.
func (w *watcher) timeUntilPrinted(ctx context.Context, value string) (time.Duration, error) {
	began := time.Now()
	if err := w.write(ctx, value); err != nil {
		return 0, err
	}
	err := w.readUntil(value)
	return time.Since(began), err
}

func (w *watcher) readUntil(value string) error {
	for {
		line, err := w.lines.ReadString('\n')
		if err != nil || strings.Contains(line, value) {
			return err
		}
	}
}

// watchHeading is the heading of the watch latency table.
const watchHeading = "From a write to the line that a watcher prints, %d writes each, in turn:\n\n| watcher"
