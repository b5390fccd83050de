//go:build linux || darwin

package costtest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/coord"
	"github.com/zooctl/zooctl/cmd/internal/work"
	"github.com/zooctl/zooctl/cmd/internal/znode"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// jobKey is the context key for the function that takes the place of a command's job.
type jobKey struct{}

func runSimulatedJob(ctx context.Context) error {
	ctx.Value(jobKey{}).(func(context.Context))(ctx)
	return context.Cause(ctx)
}

// withJob returns a context in which every job calls job instead of starting a process.
func withJob(ctx context.Context, job func(context.Context)) context.Context {
	return context.WithValue(ctx, jobKey{}, job)
}

// startsJob returns a client that runs a command line, and reacts by starting a job.
func startsJob(line string) client {
	return func(ctx context.Context, m member) error {
		return m.run(withJob(ctx, m.work), line+" -- true", func() {})
	}
}

// startsShortJob is like startsJob, but the job ends at once.
func startsShortJob(line string) client {
	return func(ctx context.Context, m member) error {
		return m.run(withJob(ctx, func(context.Context) { m.react() }), line+" -- true", func() {})
	}
}

// exits returns a client that runs a command line, and reacts by exiting.
func exits(line string) client {
	return func(ctx context.Context, m member) error {
		return m.reactAfter(m.run(withJob(ctx, m.awaitSignal), line, func() {}))
	}
}

// prints returns a client that runs a command line, and reacts by printing the word news.
func prints(line string) client {
	return func(ctx context.Context, m member) error {
		return m.run(ctx, line, sync.OnceFunc(m.react))
	}
}

// run runs a zooctl command line as cmd.Main does, but with the streams of the fleet's mode and without signals.
func (m member) run(ctx context.Context, line string, onNews func()) error {
	home, err := os.MkdirTemp("", "zooctl-cost")
	if err != nil {
		return err
	}
	defer os.RemoveAll(home)

	env := map[string]string{
		"HOME":           home,
		"ZOOCTL_SERVERS": m.Addr(),
		"N":              strconv.Itoa(m.size),
		"NAME":           m.Name,
		"KEYS":           strings.Join(shardKeys(m.size), " "),
		"DIR":            filepath.Join(home, "dir"),
	}
	getenv := func(name string) string { return env[name] }

	streams := cli.Streams{In: strings.NewReader(""), Out: newsWriter(onNews), Err: logWriter{m}}
	if m.mode != script {
		streams.Err = m.tty
		streams.Terminal = true
	}
	if m.mode == terminal {
		streams.In = m.tty
		streams.CanPrompt = true
	}

	program := cli.New(nil, nil, nil, getenv, newRoot)
	app := program.Nested(streams)
	defer app.Shell.Close()

	if code := app.Run(session.OwnedByProgram(ctx), strings.Fields(os.Expand(line, getenv))); code != 0 {
		return fmt.Errorf("%q exited with code %d", line, code)
	}
	return nil
}

// newRoot returns a command tree that has only the command that a is about to run.
func newRoot(a *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:               "zooctl",
		SilenceErrors:     true,
		SilenceUsage:      true,
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error { return a.Begin(cmd) },
	}
	a.GlobalFlags(root.PersistentFlags())

	for _, entry := range slices.Concat(coord.Catalog, work.Catalog, znode.Catalog) {
		if entry.Name == a.Line.Words[0] {
			cmd := entry.New(a)
			root.AddGroup(&cobra.Group{ID: cmd.GroupID})
			root.AddCommand(cmd)
		}
	}
	return root
}

// newsWriter is a command's stdout. It calls itself when the command prints the word news.
type newsWriter func()

func (onNews newsWriter) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte(news)) {
		onNews()
	}
	return len(b), nil
}

// logWriter is a command's stderr. It adds the messages to the report of a failed simulation.
type logWriter struct{ member }

func (w logWriter) Write(b []byte) (int, error) {
	w.Logf("says: %s", bytes.TrimSpace(b))
	return len(b), nil
}
