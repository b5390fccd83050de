package repl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/shell"
)

// runInteractive runs the shell at a prompt. history is the history file, or "" for none. When the user switches
// contexts, the history file switches too.
func runInteractive(ctx context.Context, a *cli.App, s *shell.Shell, history string) int {
	s.History = history
	a.Shell.Typed = s.Typed

	lists := newChildCache(s)
	defer lists.close()
	a.Shell.CompletePath = lists.completePath
	a.Shell.ReadForCompletion = lists.readForCompletion

	reporter := newSessionReporter(s.Beside(), a.IO.Window, palette.Enabled(a.Shell.Getenv), lists.reload)
	defer reporter.close()
	a.Shell.Shells = append(a.Shell.Shells, s)
	a.Shell.Opened = reporter.onSessionOpened
	a.Shell.Interactive = true

	s.Prompt = func() string {
		startFreshRow(a) // the prompt would overwrite output that does not end with a newline
		reporter.afterCommand(a.Sessions.PromptState().Session)
		return prompt(a)
	}

	invalidateAfterWrites(a, s, lists)
	run := s.Run
	s.Run = func(ctx context.Context, words []string) int {
		status := run(ctx, words)
		if history != "" {
			s.KeepIn(historyFile(a))
		}
		return status
	}

	runShellrc(ctx, a)
	if a.Shell.Exited {
		return a.Shell.ExitStatus
	}

	status := s.Interactive(ctx)
	// A signal that arrives before the first prompt cancels ctx. The shell reports any cancellation as SIGTERM.
	if signalled, ok := errors.AsType[subprocess.Signalled](context.Cause(ctx)); ok {
		return cli.SignalBase + int(signalled.Signal)
	}
	return status
}

// invalidateAfterWrites makes s invalidate lists after every command that is not known to be read-only.
func invalidateAfterWrites(a *cli.App, s *shell.Shell, lists *childCache) {
	redirect, system := s.Redirect, s.System

	s.Redirect = func(ctx context.Context, words []string, in io.Reader, out io.Writer) int {
		if spec.Of(a.Clone().Command(expandAlias(a, words))).Access != spec.AccessRead {
			defer lists.invalidate()
		}
		return redirect(ctx, words, in, out)
	}

	s.Run = func(ctx context.Context, words []string) int { return s.Redirect(ctx, words, nil, nil) }
	s.System = func(ctx context.Context, line string, in io.Reader) int {
		defer lists.invalidate()
		return system(ctx, line, in)
	}
}

// startFreshRow moves the cursor to the next row unless it is already in the first column. It prints a full
// row of spaces, which wraps only if the cursor was further right, and then a carriage return.
func startFreshRow(a *cli.App) {
	if columns, _ := a.IO.Window(); columns > 0 && a.Shell.Getenv("TERM") != "dumb" {
		fmt.Fprintf(a.IO.Out, "%*s\r\x1b[K", columns, "")
	}
}

// runShellrc sources the user's shellrc file, if it exists. The shell starts even if that fails.
func runShellrc(ctx context.Context, a *cli.App) {
	dir := a.Shell.Dirs().Config
	if dir == "" {
		return
	}
	file := filepath.Join(dir, "shellrc")
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		a.Run(ctx, []string{"source", file})
	}
}
