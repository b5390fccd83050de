package znode

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/ops"
)

// savedChange is one row of 'undo show' output.
type savedChange struct {
	Action string `json:"action"` // "created", "changed" or "deleted" by the original command
	Path   string `json:"path"`
	render.Payload
	ACL []string `json:"acl,omitempty"`

	oldData []byte
}

func newUndoShow(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show N",
		Short: "List the znodes that a saved command has changed",
		Long: `List the znodes that were created, changed and deleted by command number N in 'undo ls'.

This command reads only the local undo journal. Use -o wide or -o json to include each znode's
previous data and ACL.`,
		Example: `  zooctl undo show 12
  zooctl undo show 12 -o json`,
		Annotations: spec.Local(spec.Word, spec.ExitCodes(exit.NotFound)),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := parseEntryNumber(cmd, args[0])
			if err != nil {
				return err
			}
			changes, err := a.Mutations.Journal().Changes(n)
			if err != nil {
				return &cli.Failure{Op: "undo show", Path: args[0], Err: err}
			}

			rows := make([]savedChange, len(changes))
			for i, c := range changes {
				rows[i] = savedChangeOf(c)
			}

			return a.IO.Print(render.Table[savedChange]{
				Rows: render.Rows(rows),
				Columns: []render.Column[savedChange]{
					{Name: "action", Cell: func(c savedChange) any { return c.Action }},
					{Name: "path", Cell: func(c savedChange) any { return render.Path(c.Path) }},
					{Name: "acl", Wide: true, Cell: func(c savedChange) any { return strings.Join(c.ACL, ",") }},
					{
						Name: "value",
						Wide: true,
						Cell: func(c savedChange) any {
							return valuetext.Cell{Bytes: c.oldData, Piped: render.Preview(c.oldData, oldValueWidth)}
						},
					},
				},
			})
		},
	}
}

const oldValueWidth = 60

func savedChangeOf(c journal.Change) savedChange {
	if c.Old == nil {
		return savedChange{Action: "created", Path: c.Path}
	}

	row := savedChange{Action: "changed", Path: c.Path, oldData: c.Old.Data}
	if c.New == nil {
		row.Action = "deleted"
	}
	if c.Old.Data != nil {
		row.Payload = render.Bytes(c.Old.Data)
	}
	for _, e := range c.Old.ACL {
		row.ACL = append(row.ACL, ops.FormatACL(e))
	}
	return row
}
