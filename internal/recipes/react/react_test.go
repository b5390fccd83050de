package react_test

import (
	"context"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/recipes/react"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/runner"
)

// shellCommand returns an Options.Command function that runs a shell script in dir, with the event paths as its
// arguments.
func shellCommand(dir, text string) func([]watch.Event) runner.Command {
	return func(events []watch.Event) runner.Command {
		c := runner.Command{Argv: []string{"sh", "-c", text, "sh"}, Dir: dir}
		for _, e := range events {
			c.Argv = append(c.Argv, e.Path)
		}
		return c
	}
}

// batches returns an iterator over batches of watch events. For each step that is a znode path, the iterator yields
// one change event for that path. For a step of the form "until NAME", it waits until the file NAME exists in dir.
func batches(t *testing.T, dir string, steps ...string) iter.Seq2[[]watch.Event, error] {
	return func(yield func([]watch.Event, error) bool) {
		for _, s := range steps {
			if name, ok := strings.CutPrefix(s, "until "); ok {
				awaitFile(t, filepath.Join(dir, name))
				continue
			}
			if !yield([]watch.Event{{Kind: watch.Changed, Path: s}}, nil) {
				return
			}
		}
	}
}

func awaitFile(t *testing.T, name string) {
	t.Helper()
	testwait.Until(t, name+" exists", func() bool {
		_, err := os.Stat(name)
		return err == nil
	})
}

func readLog(t *testing.T, dir string) string {
	t.Helper()
	text := must.Get(os.ReadFile(filepath.Join(dir, "log")))(t)
	return strings.Join(strings.Fields(string(text)), " ")
}

// If a znode changes while the command is running, Options.Busy determines whether Run queues the event, skips the
// event or restarts the command.
func TestEventDuringCommandIsQueuedOrSkippedOrRestartsCommand(t *testing.T) {
	testkind.Unix(t, "sh")
	t.Parallel()

	for _, c := range []struct {
		name  string
		busy  react.Busy
		steps []string
		want  string
	}{
		{"queue", react.Queue, []string{"/a", "/b"}, "/a /b"},
		{"skip", react.Skip, []string{"/hang", "until started", "/b"}, "/hang"},
		{"restart", react.Restart, []string{"/hang", "until started", "/b"}, "/hang /b"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			if c.busy == react.Skip {
				c.steps = append(c.steps, "until started") // the command is allowed to exit after this step
			}
			text := `echo "$1" >> log; test "$1" != /hang || { touch started; until test -e release; do sleep 0.02; done; }`
			seq := batches(t, dir, c.steps...)
			release := func(yield func([]watch.Event, error) bool) {
				seq(yield)
				if c.busy == react.Skip {
					assert.NoError(t, os.WriteFile(filepath.Join(dir, "release"), nil, 0o600), "WriteFile")
				}
			}

			code, err := react.Run(t.Context(), release, react.Options{Command: shellCommand(dir, text), Busy: c.busy, OnMessage: func(s string) { t.Log(s) }})
			assert.Zero(t, code, "exit code")
			assert.NoError(t, err, "Run")
			assert.Equal(t, c.want, readLog(t, dir), "paths that the command ran for")
		})
	}
}

// TestRunRetriesFailedCommand checks that Run retries a failed command, goes on to handle later watch events, and
// returns the exit code of the last failure.
func TestRunRetriesFailedCommand(t *testing.T) {
	testkind.Unix(t, "sh")
	t.Parallel()

	dir := t.TempDir()
	text := `echo "$1" >> log; test "$1" = /good || { test "$1" = /again && test -e tried; } || { touch tried; exit 7; }`

	code, err := react.Run(t.Context(), batches(t, dir, "/again", "/bad", "/good"), react.Options{Command: shellCommand(dir, text), Retry: 1, OnMessage: func(s string) { t.Log(s) }})
	assert.Equal(t, 7, code, "exit code")
	assert.NoError(t, err, "Run")
	assert.Equal(t, "/again /again /bad /bad /good", readLog(t, dir), "paths that the command ran for")

	missing := func([]watch.Event) runner.Command { return runner.Command{Argv: []string{"no-such-command"}} }
	_, err = react.Run(t.Context(), batches(t, dir), react.Options{Command: missing})
	assert.ErrorIs(t, err, runner.ErrNotFound, "Run with a nonexistent command")
}

func TestCanceledContextTerminatesCommand(t *testing.T) {
	testkind.Unix(t, "sh")
	t.Parallel()

	dir := t.TempDir()
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	why := errors.New("canceled by the test")

	text := `touch started; while :; do sleep 0.02; done`
	done := make(chan error, 1)
	go func() {
		_, err := react.Run(ctx, batches(t, dir, "/a", "/b"), react.Options{Command: shellCommand(dir, text), OnMessage: func(s string) { t.Log(s) }})
		done <- err
	}()
	awaitFile(t, filepath.Join(dir, "started"))

	cancel(why)
	assert.ErrorIs(t, <-done, why, "canceled Run")
}

func TestReconnectWithoutChangesDoesNotRunCommand(t *testing.T) {
	testkind.Unix(t, "sh")
	t.Parallel()

	gap := watch.Event{Kind: watch.Gap, Path: "gap"}
	for _, busy := range []react.Busy{react.Queue, react.Skip, react.Restart} {
		dir := t.TempDir()
		reconnects := func(yield func([]watch.Event, error) bool) {
			for _, batch := range [][]watch.Event{{gap}, {gap, {Kind: watch.Changed, Path: "/a"}}, {gap, gap}} {
				if !yield(batch, nil) {
					return
				}
			}
		}

		_, err := react.Run(t.Context(), reconnects, react.Options{Busy: busy, Command: shellCommand(dir, `echo "$@" >>log`)})
		assert.NoError(t, err, "policy %v: Run", busy)
		assert.Equal(t, "gap /a", readLog(t, dir), "policy %v: paths that the command ran for", busy)
	}
}

func TestRunReturnsExitCodeOfFailedCommandEvenWithNilLogCallback(t *testing.T) {
	testkind.Unix(t, "sh")
	dir := t.TempDir()
	code, err := react.Run(t.Context(), batches(t, dir, "/a"), react.Options{Command: shellCommand(dir, "exit 3")})
	assert.Equal(t, 3, code, "exit code")
	assert.NoError(t, err, "Run")
}
