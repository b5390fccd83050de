package work

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/recipes/queue"
)

// cleared is the result of queue clear in JSON and YAML.
type cleared struct {
	Path    string `json:"path"`
	Deleted int    `json:"deleted"`
	Kept    int    `json:"kept"`
}

func newQueueClear(a *cli.App) *cobra.Command {
	var flags queueFlags
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "clear PATH",
		Short: "Delete the waiting items of a queue",
		Long: `Clear deletes the items of the queue at PATH that wait or are delayed. It is safe while workers
run: items that a consumer has taken stay, and the numbers of new items go on. 'zooctl undo' does
not bring the items back.

Dead letters stay, too; 'queue dead --remove' deletes them.`,
		Example: `  zooctl queue clear /todo
  zooctl queue clear /todo -o json`,
		Annotations: spec.Writes(spec.Znode, spec.IfEmpty("there is nothing to delete"), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			c := cleared{Path: a.Path(args[0])}
			return onQueue(a, cmd, c.Path, flags, func(ctx context.Context, q *queue.Queue) (err error) {
				if dryRun {
					all, err := q.List(ctx, false)
					if err != nil {
						return err
					}
					return a.Print(entries(slices.DeleteFunc(all, func(e queue.Entry) bool { return e.State == queue.Taken }), false))
				}
				if c.Deleted, c.Kept, err = q.Clear(ctx); err != nil {
					return err
				}
				if c.Kept > 0 {
					a.Notice(fmt.Sprintf("items that stay, because consumers have them: %d", c.Kept))
				}
				return a.Print(render.Silent{Value: c})
			})
		},
	}
	flags.add(cmd)
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "change nothing, and list the items that clear would delete")
	return cmd
}
