// Command capture records the frames that go-zookeeper and kazoo exchange with a real Apache ZooKeeper, as
// test data for internal/wire:
//
//	go run ./scripts/capture PYTHON DIRECTORY
//
// PYTHON is an interpreter with kazoo installed. The command writes one file per client, with one line per
// frame: the connection number, the direction (> means to the server), and the frame in hexadecimal without
// its length prefix. Frames are not decoded, so the test data is independent of the code under test.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"time"

	"github.com/zooctl/zooctl/localcluster"
)

// runTimeout limits the whole run.
const runTimeout = 3 * time.Minute

func main() {
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: capture PYTHON DIRECTORY")
		os.Exit(64)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	if err := run(ctx, os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "capture:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, python, dir string) error {
	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 3, Engine: "apache"})
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Down(context.WithoutCancel(ctx), false) }() // the cluster cannot outlive this process anyway

	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}

	clients := map[string]func(context.Context, *proxy) error{
		"go-zookeeper": runGoZookeeper,
		"kazoo": func(ctx context.Context, p *proxy) error {
			cmd := exec.CommandContext(ctx, python, "scripts/capture/client.py", p.addr())
			cmd.Stderr = os.Stderr
			p.dropOnOutput(cmd)
			return cmd.Run()
		},
	}

	for name, client := range clients {
		p, err := startProxy(status.Servers)
		if err != nil {
			return err
		}
		err = client(ctx, p)
		if err = errors.Join(err, p.close()); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}

		version, _, _ := strings.Cut(status.Nodes[0].Version, "-")
		head := fmt.Sprintf("# %s and Apache ZooKeeper %s. 'make frames' makes it anew.\n", name, version)
		if err := os.WriteFile(filepath.Join(dir, name+".txt"), append([]byte(head), p.recordedFrames()...), 0o644); err != nil {
			return err
		}
	}
	return nil
}
