package work

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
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
permanently are listed by 'queue dead'. On a terminal, a notice gives their number.

-o wide shows the columns of -l, then the time at which a taken item started, and then the item
itself. JSON output has the same facts if you pass -l.`,
		Example: `  zooctl queue ls /todo
  zooctl queue ls -l /todo
  zooctl queue ls /todo -o wide`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData), spec.IfEmpty("no items")),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			return runQueueOp(a, cmd, path, flags, func(ctx context.Context, q *queue.Queue) error {
				all, err := listQueueItems(ctx, a, q, long)
				if err != nil {
					return err
				}

				var counts queue.Counts
				if a.IO.Terminal && userSeesNotices(a) {
					counts, _ = q.Count(ctx) // the list is useful without the counts
				}
				if counts.Dead == 0 {
					return a.IO.Print(queueItemsView(a, all, long))
				}

				// For an empty queue, one notice replaces the usual "no items".
				notice := deadItemsPhrase(counts.Dead)
				if len(all) == 0 {
					notice = "no items are left, but " + notice
				} else if err := a.IO.Print(queueItemsView(a, all, long)); err != nil {
					return err
				}
				a.IO.Notice(cli.Label(cli.CommandName(cmd), path) + notice + "; " + a.IO.Addressed(listDeadLetters.With(flags.arguments(path))))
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

// listedItem is a row of 'queue ls'.
type listedItem struct {
	queue.Entry
	render.Payload

	input []byte
}

// detail returns the cell for a value from the item's znode, or "-" if that znode was not read.
func (e listedItem) detail(value any) any {
	if e.Pushed == nil {
		return "-"
	}
	return value
}

// inputCell returns the item, or the reason why its znode was not read.
func (e listedItem) inputCell() []byte {
	if e.Pushed == nil {
		return inputOrProblem(nil, e.Problem)
	}
	return e.input
}

// listQueueItems lists a queue. It reads the values of the items only if the output shows them.
func listQueueItems(ctx context.Context, a *cli.App, q *queue.Queue, long bool) ([]listedItem, error) {
	isStructured := display.IsStructured(a.IO.Output)

	var (
		entries []queue.Entry
		data    [][]byte
		err     error
	)
	if a.IO.Output == "wide" || (long && isStructured) {
		entries, data, err = q.ListWithData(ctx)
	} else {
		entries, err = q.List(ctx, long)
	}
	if err != nil {
		return nil, err
	}

	items := make([]listedItem, len(entries))
	for i, e := range entries {
		items[i].Entry = e
		if data == nil || e.Pushed == nil { // an item that is unreadable or was finished meanwhile has no details
			continue
		}

		items[i].input = data[i]
		if isStructured {
			items[i].Payload = render.Bytes(data[i])
		}
	}
	return items, nil
}

// queueItemsView returns a table of queue items. long adds the columns of 'queue ls -l'.
func queueItemsView(a *cli.App, all []listedItem, long bool) render.View {
	columns := []render.Column[listedItem]{
		{Name: "item", Cell: func(e listedItem) any { return e.Name }},
		{
			Name: "priority",
			Cell: func(e listedItem) any {
				if e.Priority == nil {
					return "-"
				}
				return *e.Priority
			},
		},
		{Name: "state", Cell: func(e listedItem) any { return render.State{Word: e.State, Good: e.State == queue.Taken} }},
	}

	wide := a.IO.Output == "wide"
	if long || wide {
		columns = append(columns,
			render.Column[listedItem]{Name: "tries", Cell: func(e listedItem) any { return e.detail(e.Tries) }},
			render.Column[listedItem]{Name: "size", Cell: func(e listedItem) any { return e.detail(render.Size(e.Size)) }},
			render.Column[listedItem]{Name: "pushed", Cell: func(e listedItem) any { return timeOrZero(e.Pushed) }},
			render.Column[listedItem]{Name: "until", Cell: func(e listedItem) any { return timeOrZero(e.Until) }},
			render.Column[listedItem]{Name: "worker", Cell: func(e listedItem) any { return e.By }},
		)
	}
	if wide {
		columns = append(columns, render.Column[listedItem]{Name: "started", Cell: func(e listedItem) any { return timeOrZero(e.Started) }})
		columns = withInputColumn(a, maxInputInTable, listedItem.inputCell, columns)
	}
	return render.Table[listedItem]{Rows: render.Rows(all), Columns: columns}
}

// timeOrZero returns *t, or the zero time if t is nil.
func timeOrZero(t *time.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return *t
}
