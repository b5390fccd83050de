package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func newLockLs(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "ls PATH",
		Short: "List the holder of a lock, and the waiters",
		Long: `Ls prints a line for each client in the queue of the lock at PATH, in the order in which
they get it: its name, "holds" or "waits", and since when it has been there. Clients choose
their names; zooctl uses HOST:PID. With -o wide it prints the znode and the session, too.
JSON also tells which clients share the lock, and which were asked to release it.`,
		Example: `  zooctl lock ls /locks/nightly
  zooctl lock ls -o json /locks/nightly | jq -r '.[0].who'`,
		Annotations: spec.Reads(spec.Znode, spec.Exits(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				queue, err := recipes.Contenders(ctx, conn, a.Path(args[0]))
				if err != nil {
					return err
				}
				return a.Print(queueView(queue))
			})
		},
	}
}

// queueView shows the queue of a lock.
func queueView(queue []recipes.Queued) render.View {
	var rows []queued
	for _, q := range queue {
		state := "waits"
		if q.First {
			state = "holds"
		}
		rows = append(rows, queuedAs(state, []recipes.Queued{q})...)
	}
	return queuedTable(rows)
}
