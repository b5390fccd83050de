package work

import (
	"context"
	"fmt"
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

An item's state is waiting, taken (being processed by a consumer) or delayed. Items that have failed
permanently are listed by 'queue dead'. On a terminal, a notice gives their number.`,
		Example: `  zooctl queue ls /todo
  zooctl queue ls -l /todo`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData), spec.IfEmpty("no items")),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			return runQueueOp(a, cmd, path, flags, func(ctx context.Context, q *queue.Queue) error {
				all, err := q.List(ctx, long)
				if err != nil {
					return err
				}

				var counts queue.Counts
				if a.Terminal && userSeesNotices(a) {
					counts, _ = q.Count(ctx) // the list is useful without the counts
				}
				if counts.Dead == 0 {
					return a.Print(queueItemsView(all, long))
				}

				// For an empty queue, one notice replaces the usual "no items".
				notice := deadItemsPhrase(counts.Dead)
				if len(all) == 0 {
					notice = "no items are left, but " + notice
				} else if err := a.Print(queueItemsView(all, long)); err != nil {
					return err
				}
				a.Notice(cli.Label(cli.CommandName(cmd), path) + notice + "; " + a.Addressed(listDeadLetters.With(flags.arguments(path))))
				return nil
			})
		},
	}

	flags.addFlags(cmd)
	cmd.Flags().BoolVarP(&long, "long", "l", false, "also show each item's attempt count, size, push time and consumer")

	return cmd
}

func deadItemsPhrase(n int) string {
	if n == 1 {
		return "1 item has failed permanently"
	}
	return fmt.Sprintf("%d items have failed permanently", n)
}

// queueItemsView returns a table of queue items. long adds the columns of 'queue ls -l'.
func queueItemsView(all []queue.Entry, long bool) render.View {
	columns := []render.Column[queue.Entry]{
		{Name: "item", Cell: func(e queue.Entry) any { return e.Name }},
		{
			Name: "priority",
			Cell: func(e queue.Entry) any {
				if e.Priority == nil {
					return "-"
				}
				return *e.Priority
			},
		},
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
