package work

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/recipes/queue"
)

// clearResult is the JSON and YAML output of 'queue clear'.
type clearResult struct {
	Path    string `json:"path"`
	Deleted int    `json:"deleted"`
	Kept    int    `json:"kept"`
}

func newQueueClear(a *cli.App) *cobra.Command {
	var flags queueFlags
	var dryRun bool

	cmd := &cobra.Command{
		Use:        "clear PATH",
		SuggestFor: []string{"purge", "flush", "delete", "rm"},
		Short:      "Delete the waiting items of a queue",
		Long: `Delete the waiting and delayed items of a queue.

You can safely clear a queue while workers are running. Items that are being processed are kept, and
sequence numbers are not reset. Dead letters (permanently failed items) are also kept, unless you
delete them with 'queue dead --remove'. 'undo' cannot restore cleared items.`,
		Example: `  zooctl queue clear /todo --dry-run
  zooctl queue clear /todo`,
		Annotations: spec.Writes(spec.Znode, spec.IfEmpty("there is nothing to delete"), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			c := clearResult{Path: a.Shell.Path(args[0])}
			err := runQueueOp(a, cmd, c.Path, flags, func(ctx context.Context, q *queue.Queue) (err error) {
				if dryRun {
					all, err := listQueueItems(ctx, a, q, false)
					if err == nil && len(all) == 0 {
						_, err = q.Count(ctx) // unlike List, it rejects a pool as Clear does
					}
					if err != nil {
						return err
					}
					all = slices.DeleteFunc(all, func(e listedItem) bool { return e.State == queue.Taken })
					return a.IO.Print(queueItemsView(a, all, false))
				}

				if c.Deleted, c.Kept, err = q.Clear(ctx); err != nil {
					reportPartialProgress(ctx, a, cmd, err, c.Deleted, "item", "deleted")
					return err
				}

				if c.Kept > 0 {
					a.IO.Notice(fmt.Sprintf("items kept because consumers have claimed them: %d", c.Kept))
				}
				return a.IO.Print(render.Silent{Value: c})
			})
			return hintIfPool(cmd, c.Path, err, cancelPoolTasks)
		},
	}

	flags.addFlags(cmd)
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "list the items that would be deleted, without deleting them")

	return cmd
}
