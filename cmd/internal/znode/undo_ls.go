package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/ops/journal"
)

func newUndoLs(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list", "history", "log"},
		Short:   "List the commands that can be undone",
		Long: `List the commands that you can undo, the latest first.

Each row shows the number to pass to 'undo N', the number of affected znodes, and the ensemble. An
asterisk marks commands that have already been undone. A terminal shows the name of the context or
cluster that the command used, or else its first server. Use -o wide to see all server addresses.`,
		Example: `  zooctl undo ls
  zooctl undo ls -o json`,
		Annotations: spec.Local(spec.IfEmpty("the undo journal is empty")),
		RunE: func(*cobra.Command, []string) error {
			all, err := a.Mutations.Journal().List()
			if err != nil {
				return &cli.Failure{Op: "undo ls", Err: err}
			}

			return a.IO.Print(render.Table[journal.Entry]{
				Rows: render.Rows(all),
				Columns: []render.Column[journal.Entry]{
					{Name: "number", Cell: func(e journal.Entry) any { return e.ID }},
					{Name: "time", Cell: func(e journal.Entry) any { return e.Time }},
					{
						Name: "undone",
						Cell: func(e journal.Entry) any {
							if e.Undone {
								return "*"
							}
							return "-"
						},
					},
					{Name: "znodes", Cell: func(e journal.Entry) any { return e.Znodes }},
					{Name: "command", Cell: func(e journal.Entry) any { return e.Command }},
					{
						Name: "ensemble",
						Cell: func(e journal.Entry) any {
							if a.IO.Terminal && a.IO.Output == "text" && e.EnsembleName != "" {
								return e.EnsembleName
							}
							return e.Ensemble
						},
					},
				},
			})
		},
	}
}
