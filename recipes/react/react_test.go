package react_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/react"
	"github.com/zooctl/zooctl/recipes/runner"
)

// script runs a shell script for each batch; $1 is the path of its first event.
func script(dir, text string) func([]watch.Event) runner.Command {
	return func(events []watch.Event) runner.Command {
		c := runner.Command{Argv: []string{"sh", "-c", text, "sh"}, Dir: dir}
		for _, e := range events {
			c.Argv = append(c.Argv, e.Path)
		}
		return c
	}
}

// batches yields an event for each path; one that begins with "until " waits for a file.
func batches(t *testing.T, dir string, steps ...string) iter.Seq2[[]watch.Event, error] {
	return func(yield func([]watch.Event, error) bool) {
		for _, s := range steps {
			if name, ok := strings.CutPrefix(s, "until "); ok {
				await(t, filepath.Join(dir, name))
				continue
			}
			if !yield([]watch.Event{{Kind: watch.Changed, Path: s}}, nil) {
				return
			}
		}
	}
}

func await(t *testing.T, name string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(2 * time.Millisecond) {
		if _, err := os.Stat(name); err == nil {
			return
		}
		if time.Now().After(end) {
			t.Errorf("no %s", name)
			return
		}
	}
}

func log(t *testing.T, dir string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(string(text)), " ")
}

// TestChangesWhileTheCommandRuns has changes come while the command runs, which does not end by itself the first
// time.
func TestChangesWhileTheCommandRuns(t *testing.T) {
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
				c.steps = append(c.steps, "until started") // then it may end
			}
			text := `echo "$1" >> log; test "$1" != /hang || { touch started; until test -e release; do sleep 0.02; done; }`
			seq := batches(t, dir, c.steps...)
			release := func(yield func([]watch.Event, error) bool) {
				seq(yield)
				if c.busy == react.Skip {
					if err := os.WriteFile(filepath.Join(dir, "release"), nil, 0o600); err != nil {
						t.Error(err)
					}
				}
			}
			code, err := react.Run(t.Context(), release, react.Options{Command: script(dir, text), Busy: c.busy, OnMessage: func(s string) { t.Log(s) }})
			if code != 0 || err != nil {
				t.Error(code, err)
			}
			if got := log(t, dir); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// TestFailedCommandIsTriedAgain goes on after a command that fails, tries again, and tells the last failure.
func TestFailedCommandIsTriedAgain(t *testing.T) {
	testkind.Unix(t, "sh")
	t.Parallel()
	dir := t.TempDir()
	text := `echo "$1" >> log; test "$1" = /good || { test "$1" = /again && test -e tried; } || { touch tried; exit 7; }`
	code, err := react.Run(t.Context(), batches(t, dir, "/again", "/bad", "/good"), react.Options{Command: script(dir, text), Retry: 1, OnMessage: func(s string) { t.Log(s) }})
	if code != 7 || err != nil {
		t.Error(code, err)
	}
	if got := log(t, dir); got != "/again /again /bad /bad /good" {
		t.Errorf("%q", got)
	}
	missing := func([]watch.Event) runner.Command { return runner.Command{Argv: []string{"no-such-command"}} }
	if _, err := react.Run(t.Context(), batches(t, dir), react.Options{Command: missing}); !errors.Is(err, runner.ErrNotFound) {
		t.Error(err)
	}
}

// TestContextEndsTheCommand ends the context while a command hangs.
func TestContextEndsTheCommand(t *testing.T) {
	testkind.Unix(t, "sh")
	t.Parallel()
	dir := t.TempDir()
	ctx, cancel := context.WithCancelCause(t.Context())
	why := fmt.Errorf("enough")
	go func() {
		await(t, filepath.Join(dir, "started"))
		cancel(why)
	}()
	text := `touch started; while :; do sleep 0.02; done`
	_, err := react.Run(ctx, batches(t, dir, "/a", "/b"), react.Options{Command: script(dir, text), OnMessage: func(s string) { t.Log(s) }})
	if !errors.Is(err, why) {
		t.Error(err)
	}
}

func TestGapWithoutAChangeRunsNothing(t *testing.T) {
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
		_, err := react.Run(t.Context(), reconnects, react.Options{Busy: busy, Command: script(dir, `echo "$@" >>log`)})
		if got := log(t, dir); err != nil || got != "gap /a" {
			t.Errorf("busy %d: the command ran for %q (%v)", busy, got, err)
		}
	}
}

func TestFailedCommandNeedsNoOnMessage(t *testing.T) {
	testkind.Unix(t, "sh")
	dir := t.TempDir()
	code, err := react.Run(t.Context(), batches(t, dir, "/a"), react.Options{Command: script(dir, "exit 3")})
	if code != 3 || err != nil {
		t.Errorf("Run = %d, %v; want 3, nil", code, err)
	}
}
