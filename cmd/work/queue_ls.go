package work

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/recipes/queue"
)

func newQueueLs(a *cli.App) *cobra.Command {
	var (
		flags queueFlags
		long  bool
	)
	cmd := &cobra.Command{
		Use:     "ls PATH",
		Aliases: []string{"list", "status", "show"},
		Short:   "List the items of a queue",
		Long: `List the items of a queue, in the order in which they will be taken.

An item's state is waiting, taken (being processed by a consumer) or delayed.`,
		Example: `  zooctl queue ls /todo
  zooctl queue ls -l /todo`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData), spec.IfEmpty("no items")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runQueueOp(a, cmd, a.Path(args[0]), flags, func(ctx context.Context, q *queue.Queue) error {
				all, err := q.List(ctx, long)
				if err != nil {
					return err
				}
				return a.Print(queueItemsView(all, long))
			})
		},
	}
	flags.addFlags(cmd)
	cmd.Flags().BoolVarP(&long, "long", "l", false, "also show each item's attempt count, size, push time and consumer")
	return cmd
}

// queueItemsView returns a table of queue items. long adds the columns of 'queue ls -l'.
func queueItemsView(all []queue.Entry, long bool) render.View {
	columns := []render.Column[queue.Entry]{
		{Name: "item", Cell: func(e queue.Entry) any { return e.Name }},
		{Name: "priority", Cell: func(e queue.Entry) any {
			if e.Priority == nil {
				return "-"
			}
			return *e.Priority
		}},
		{Name: "state", Cell: func(e queue.Entry) any { return render.State{Word: e.State, Good: e.State == queue.Taken} }},
	}
	if long {
		columns = append(columns,
			render.Column[queue.Entry]{Name: "tries", Cell: func(e queue.Entry) any { return e.Tries }},
			render.Column[queue.Entry]{Name: "size", Cell: func(e queue.Entry) any { return render.Size(e.Size) }},
			render.Column[queue.Entry]{Name: "pushed", Cell: func(e queue.Entry) any { return timeOrZero(e.Pushed) }},
			render.Column[queue.Entry]{Name: "until", Cell: func(e queue.Entry) any { return timeOrZero(e.Until) }},
			render.Column[queue.Entry]{Name: "worker", Cell: func(e queue.Entry) any { return e.By }},
		)
	}
	return render.Table[queue.Entry]{Rows: render.Rows(all), Columns: columns}
}

// timeOrZero returns *t, or the zero time if t is nil.
func timeOrZero(t *time.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return *t
}
