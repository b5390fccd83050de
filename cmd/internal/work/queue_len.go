package work

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/recipes/queue"
)

func newQueueLen(a *cli.App) *cobra.Command {
	var flags queueFlags

	cmd := &cobra.Command{
		Use:        "len PATH",
		Aliases:    []string{"length", "size", "count"},
		SuggestFor: []string{"llen"},
		Short:      "Count the items of a queue",
		Long: `Print the total number of items that are waiting, being processed or delayed.

JSON output has a separate count for each state and for dead letters. Counting is fast even for a
long queue. The "delayed" count can include items that are already due or were deleted with 'rm'.
'queue ls' shows the exact states.`,
		Example: `  zooctl queue len /todo
  zooctl queue len /todo -o json`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			err := runQueueOp(a, cmd, path, flags, func(ctx context.Context, q *queue.Queue) error {
				n, err := q.Count(ctx)
				if err != nil {
					return err
				}
				return a.IO.Print(render.Text{Text: strconv.Itoa(n.Items), Value: n})
			})
			return hintIfPool(cmd, path, err, countPoolTasks)
		},
	}

	flags.addFlags(cmd)

	return cmd
}
