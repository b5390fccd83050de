package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

func newJobs(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "jobs",
		Short: "List background commands",
		Long: `List the commands that were started in the background with &.

Each background command has its own session and prints its output above the prompt. Background
commands are stopped when the shell exits.`,
		Example: `  watch -r /app &
  jobs`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.ShellOnly, spec.IfEmpty("no background jobs")),
		RunE: func(*cobra.Command, []string) error {
			return a.IO.Print(render.Table[*cli.Job]{
				Rows: render.Rows(a.Shell.Jobs.List()),
				Columns: []render.Column[*cli.Job]{
					{Name: "number", Cell: func(j *cli.Job) any { return j.Number }},
					{Name: "line", Cell: func(j *cli.Job) any { return j.Line }},
				},
			})
		},
	}
}
