package coord

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// contenderRow is an output row for a client that holds or waits for a lock or a semaphore permit.
type contenderRow struct {
	Who   string    `json:"who"`
	State string    `json:"state"` // "holds", "waits"
	Since time.Time `json:"since"`
	Node  string    `json:"node"`
	Owner string    `json:"session"`

	Shared bool `json:"shared,omitempty"`
	Asked  bool `json:"asked,omitempty"` // the holder was asked to release
}

func contenderRows(state string, all []recipes.Queued) []contenderRow {
	rows := make([]contenderRow, len(all))
	for i, q := range all {
		rows[i] = contenderRow{q.Who, state, q.Stat.Created(), q.Node, cli.OwnerOf(&q.Stat), q.Shared, q.Asked}
	}
	return rows
}

// contenderTable returns a table of holders and waiters.
func contenderTable(rows []contenderRow) render.Table[contenderRow] {
	return render.Table[contenderRow]{
		Rows: render.Rows(rows),
		Columns: []render.Column[contenderRow]{
			{Name: "who", Cell: func(q contenderRow) any { return q.Who }},
			{Name: "state", Cell: func(q contenderRow) any { return q.State }},
			{Name: "since", Cell: func(q contenderRow) any { return q.Since }},
			{Name: "node", Cell: func(q contenderRow) any { return q.Node }, Wide: true},
			{Name: "session", Cell: func(q contenderRow) any { return q.Owner }, Wide: true},
		},
	}
}

// semaphoreStatus is the JSON output of 'semaphore ls'.
type semaphoreStatus struct {
	Permits int            `json:"permits,omitempty"`
	Free    int            `json:"free"`
	Queue   []contenderRow `json:"queue"`
}

func newSemaphoreLs(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls PATH",
		Aliases: []string{"list", "status", "who", "show", "info", "holders"},
		Short:   "List the holders of permits, and the waiters",
		Long: `Show who holds the permits of a semaphore, and who waits for one.

Waiting clients are listed in queue order. JSON output also includes the total and free permit
counts.`,
		Example: `  zooctl semaphore ls /limits/downloads
  zooctl semaphore ls -o json /limits/downloads`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData), spec.IfEmpty("no holder and no waiter")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				n, holders, waiters, err := recipes.Permits(ctx, conn, a.Shell.Path(args[0]))
				if err != nil {
					return err
				}
				rows := append(contenderRows("holds", holders), contenderRows("waits", waiters)...)
				return a.IO.Print(render.Listed[contenderRow]{Value: semaphoreStatus{n, max(n-len(holders), 0), rows}, Table: contenderTable(rows)})
			})
		},
	}
}
