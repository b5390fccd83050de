package repl

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

// historyEntry is one row of the history command's output.
type historyEntry struct {
	Number int    `json:"number"`
	Line   string `json:"line"`
}

func newHistory(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "history [N]",
		Short: "Show the command history",
		Long: `Show the command history, or only the last N commands.

The history is saved between shells, except for commands that start with a space. Type !N to recall
command N for editing, or !! to recall the last command.`,
		Example: `  history
  history 10 -o json`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.Word.Optional(), spec.ShellOnly, spec.IfEmpty("no lines")),
		RunE: func(cmd *cobra.Command, args []string) error {
			var all []historyEntry
			if a.Shell.Typed != nil {
				for i, line := range a.Shell.Typed() {
					all = append(all, historyEntry{i + 1, line})
				}
			}

			if len(args) == 1 {
				n, err := strconv.Atoi(args[0])
				if err != nil || n < 0 {
					return cli.UsageErrorf(cmd, "invalid line count %q", args[0])
				}
				all = all[max(0, len(all)-n):]
			}

			return a.IO.Print(render.Table[historyEntry]{
				Rows: render.Rows(all),
				Columns: []render.Column[historyEntry]{
					{Name: "number", Cell: func(t historyEntry) any { return t.Number }},
					{Name: "line", Cell: func(t historyEntry) any { return t.Line }},
				},
			})
		},
	}
}
