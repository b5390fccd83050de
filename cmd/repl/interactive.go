package repl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/shell"
)

// interactive runs the lines that a user types. history is the file that keeps them, or "". It
// follows the context if lines choose another.
func interactive(ctx context.Context, a *cli.App, s *shell.Shell, history string) int {
	s.History = history
	a.Shell.Typed = s.Typed
	lists := newZnodeLists(s)
	defer lists.close()
	a.Shell.CompletePath = lists.completePath
	reporter := newSessionReporter(s.Beside(), palette.Wanted(a.Shell.Getenv), lists.renew)
	defer reporter.close()
	a.Shell.Shells = append(a.Shell.Shells, s)
	a.Shell.Opened = reporter.opened
	a.Shell.Interactive = true
	s.Prompt = func() string {
		reporter.lineRan()
		return prompt(a)
	}
	root := a.Command(nil).Root() // once: building it takes longer than a key may
	s.FindCommand = func(words []string) ([]int, bool) { return findCommand(root, a.Shell.Aliases, words) }
	s.IsMissingPath = func(words []string, word string) bool { return cli.IsMissingPath(ctx, a, expand(a, words), word) }
	system := s.System
	s.System = func(ctx context.Context, line string, in io.Reader) int {
		defer endRow(a)
		return system(ctx, line, in)
	}
	run := s.Run
	s.Run = func(ctx context.Context, words []string) int {
		status := run(ctx, words)
		if history != "" {
			s.KeepIn(historyFile(a))
		}
		return status
	}
	startUp(ctx, a)
	if a.Shell.Exited {
		return a.Shell.ExitStatus
	}
	return s.Interactive(ctx)
}

// endRow moves to the next row, unless the cursor is at the start of one: only there does a whole
// row of blanks fit without wrapping.
func endRow(a *cli.App) {
	if columns, _ := a.Window(); columns > 0 && a.Shell.Getenv("TERM") != "dumb" {
		fmt.Fprintf(a.Out, "%*s\r\x1b[K", columns, "")
	}
}

// startUp runs the lines of the user's file, if there is one. The shell continues if one fails.
func startUp(ctx context.Context, a *cli.App) {
	dir := a.Dirs().Config
	if dir == "" {
		return
	}
	file := filepath.Join(dir, "shellrc")
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		a.Run(ctx, []string{"source", file})
	}
}
