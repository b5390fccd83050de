package repl

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/shell"
)

func newRedo(a *cli.App) *cobra.Command {
	return foregroundOnly(a, &cobra.Command{
		Use:   "redo N",
		Short: "Rerun a command from the history",
		Long: `Rerun command number N from 'history'.

redo asks for confirmation if the command was run only in an earlier shell. When commands are read
from stdin, they are numbered from 0, as in zkCli.sh.`,
		Example: `  redo 0
  redo 1`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.Word, spec.ShellOnly, spec.ExitsLikeAnyCommand()),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(args[0])
			if err != nil {
				return cli.UsageErrorf(cmd, "%q is not a history line number", args[0])
			}
			return a.Shell.Redo(cmd, a, n)
		},
	})
}

// maxRedoBytes limits the total size of the lines kept for redo, since a script can be arbitrarily long.
const maxRedoBytes = 4 << 20

// redoHistory holds the lines that this shell has run.
type redoHistory struct {
	mainShell *shell.Shell
	lines     []string
	size      int
	running   []int // line numbers being redone, to detect recursion
}

func (h *redoHistory) add(line string) {
	if strings.TrimSpace(line) == "" || h.size > maxRedoBytes {
		return
	}
	h.size += len(line)
	if h.size <= maxRedoBytes {
		h.lines = append(h.lines, line)
	}
}

func (h *redoHistory) redo(cmd *cobra.Command, a *cli.App, n int) error {
	lines, first := h.lines, 0
	if a.Shell.Typed != nil {
		lines, first = a.Shell.Typed(), 1
	}
	switch {
	case n >= len(lines) && first == 0 && h.size > maxRedoBytes:
		return cli.UsageErrorf(cmd, "the line is not in the history, which keeps only the first %d MiB of input", maxRedoBytes>>20)
	case n < first || n-first >= len(lines):
		return cli.UsageErrorf(cmd, "there is no line %d in the command history", n)
	case slices.Contains(h.running, n):
		return cli.UsageErrorf(cmd, "history line %d is a redo command that would repeat itself forever", n)
	}

	line := lines[n-first]
	// Ask before running a line from an earlier shell. zkCli.sh restarts its numbering on each run, so the user may
	// mean another line.
	if !slices.Contains(h.lines, line) {
		if !a.IO.CanPrompt {
			return cli.UsageErrorf(cmd, "line %d is from an earlier shell session: use !%[1]d to recall it", n)
		}
		if err := a.IO.Confirm(cmd.Context(), "Line "+strconv.Itoa(n)+" is from an earlier shell: "+line+"."); err != nil {
			return err
		}
	} else if a.Shell.Typed != nil {
		a.IO.Notice("redo: " + line)
	}

	h.running = append(h.running, n)
	defer func() { h.running = h.running[:len(h.running)-1] }()

	s := newCommandShell(cmd.Context(), a) // inherits this command's streams
	a.Shell.RunningLine += "\n" + line
	s.Start = h.mainShell.Start
	return cli.Exit(s.Eval(cmd.Context(), line))
}
