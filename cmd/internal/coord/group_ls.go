package coord

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/ops"
	members "github.com/zooctl/zooctl/recipes/group"
)

// member is the JSON and YAML form of a group member.
type member struct {
	ID string `json:"id"`
	*render.Payload
	Since *time.Time `json:"since,omitempty"`

	value []byte
}

func newGroupLs(a *cli.App) *cobra.Command {
	var long bool

	cmd := &cobra.Command{
		Use:        "ls PATH [-l]",
		Aliases:    []string{"list", "members", "status", "who", "show"},
		SuggestFor: []string{"get"},
		Short:      "List the members of a group",
		Long: `List the members of a group.

The command succeeds even if the group is empty. The members' data is included only with -l, also
in JSON output.`,
		Example: `  zooctl group ls /services/web
  zooctl group ls -l -o json /services/web`,
		Annotations: spec.Reads(spec.Znode, spec.IfEmpty("no members")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				all, err := members.List(ctx, conn, a.Shell.Path(args[0]), long)
				if err != nil && !errors.Is(err, ops.ErrNoNode) { // servers delete the path of an empty group
					return err
				}
				return a.IO.Print(membersView(all, long))
			})
		},
	}

	cmd.Flags().BoolVarP(&long, "long", "l", false, "also show each member's join time and data")

	return cmd
}

// setDetails fills in the member's data and join time.
func (m *member) setDetails(e members.Entry) {
	data := render.Bytes(e.Data)
	m.Payload = &data
	m.Since = &e.Since
	m.value = e.Data
}

// dataCell returns the member's data as a table cell.
func (m member) dataCell() valuetext.Cell {
	switch {
	case m.Payload == nil:
		return valuetext.Cell{}
	case m.Data == nil:
		return valuetext.Cell{Bytes: m.value, Piped: *m.DataB64}
	}
	return valuetext.Cell{Bytes: m.value, Piped: *m.Data}
}

func membersView(all []members.Entry, long bool) render.View {
	rows := make([]member, len(all))
	for i, e := range all {
		rows[i].ID = e.ID
		if long {
			rows[i].setDetails(e)
		}
	}

	columns := []render.Column[member]{{Name: "id", Cell: func(m member) any { return render.Path(m.ID) }}}
	if long {
		columns = append(columns,
			render.Column[member]{Name: "since", Cell: func(m member) any { return *m.Since }},
			render.Column[member]{Name: "data", Cell: func(m member) any { return m.dataCell() }})
	}
	return render.Table[member]{Rows: render.Rows(rows), Columns: columns}
}
