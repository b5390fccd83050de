package work

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// pushed is the result of queue push in JSON and YAML.
type pushed struct {
	Path   string `json:"path"`
	Pushed int    `json:"pushed"`
}

func newQueuePush(a *cli.App) *cobra.Command {
	var (
		flags queueFlags
		opts  queue.PushOptions
		v     cli.Value
		many  items
	)
	cmd := &cobra.Command{
		Use:   "push PATH [VALUE|-] [--lines|-0]",
		Short: "Add items to a queue",
		Long: `Push adds an item to the queue at PATH, which is made if it is missing. The item is
the argument, all of stdin for "-", or the content of --file. With -0, stdin contains
many items with a NUL after each.

With --lines each line of stdin is an item. Push skips empty lines and says how many. It
reads text as editors and spreadsheets save it: UTF-8 or UTF-16, with line ends of Unix or
Windows. 'queue work' gives CMD such an item with a newline at the end, for 'read' in a
shell. Items from --lines and -0 are pushed as they arrive, many in one transaction.
If the session is lost between them, push continues with a new one.

With --id it does nothing if an item with the same id was pushed today or yesterday, even if
that item is done: if several machines push the same item, the queue gets one. With --delay no
consumer gets the item before that time has passed. Lower priorities come first.

If a server fails, push finds out whether the items are in the queue, so that none is lost or
doubled. A queue is made for thousands of small items: more than 10000 items, or more than
256 kB in one, need --force.`,
		Example: `  zooctl queue push /todo report.csv --id report-$(date +%F)
  find . -name '*.wav' -print0 | zooctl queue push /todo -0`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.ReadsInput),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			opts.Prioritized = cmd.Flags().Changed("priority")
			if many.lines && many.null {
				return cli.UsageErrorf(cmd, "--lines and -0 exclude each other")
			}
			if many.many() && opts.ID != "" {
				return cli.UsageErrorf(cmd, "--id is for one item, --lines and -0 are for many")
			}
			if many.many() {
				if v.File != "" || (len(args) == 2 && args[1] != "-") {
					return cli.UsageErrorf(cmd, "--lines and -0 take the items from stdin")
				}
				return pushMany(a, cmd, path, flags, opts, many)
			}
			data, given, err := v.Read(a, cmd, path, args[1:])
			if err != nil {
				return err
			}
			if !given {
				return cli.UsageErrorf(cmd, "an item is missing: a VALUE, - for stdin, --file, --lines or -0")
			}
			return onQueue(a, cmd, path, flags, func(ctx context.Context, q *queue.Queue) error {
				n, err := q.Push(ctx, [][]byte{data}, opts)
				if err != nil {
					return err
				}
				return a.Print(render.Silent{Value: pushed{path, n}})
			})
		},
	}
	flags.add(cmd)
	v.Flag(cmd)
	many.flags(cmd)
	cmd.Flags().IntVarP(&opts.Priority, "priority", "p", queue.DefaultPriority, "`N` from 0, which comes first, to 999")
	cmd.Flags().StringVar(&opts.ID, "id", "", "push nothing if `ID` was pushed today or yesterday")
	cmd.Flags().Var((*cli.Duration)(&opts.Delay), "delay", "no consumer gets the item before `TIME` has passed")
	cmd.Flags().BoolVar(&opts.Force, "force", false, "push more items, or larger ones, than are good for ZooKeeper")
	return cmd
}

// pushMany pushes what comes on stdin.
func pushMany(a *cli.App, cmd *cobra.Command, path string, flags queueFlags, opts queue.PushOptions, many items) error {
	opts.Lines = many.lines
	return queueFailure(cmd, path, a.Do(cmd, func(ctx context.Context, first *ops.Conn) error {
		q, err := queue.Open(first, flags.at(path))
		if err != nil {
			return err
		}
		sessions := newPushSession(a, first)
		defer sessions.Close()
		sum, opened := 0, first
		err = many.batches(a, func(batch [][]byte) error {
			return sessions.write(ctx, func(conn *ops.Conn) (err error) {
				if conn != opened {
					if q, err = queue.Open(conn, flags.at(path)); err != nil {
						return err
					}
					opened = conn
				}
				n, err := pushBatch(ctx, q, batch, opts)
				sum, batch = sum+n, batch[n:]
				return err
			})
		})
		if err != nil && sum > 0 && !errors.Is(err, queue.ErrOptions) {
			a.Notice(fmt.Sprintf("the first %d items were pushed", sum))
		}
		if err != nil {
			return err
		}
		return a.Print(render.Silent{Value: pushed{path, sum}})
	}))
}

// pushBatch divides a batch that does not fit into a request: each item carries the ACL of the queue.
func pushBatch(ctx context.Context, q *queue.Queue, batch [][]byte, opts queue.PushOptions) (int, error) {
	n, err := q.Push(ctx, batch, opts)
	if len(batch) == 1 || !errors.Is(err, ops.ErrTooLarge) {
		return n, err
	}
	half := len(batch) / 2
	if n, err = pushBatch(ctx, q, batch[:half], opts); err != nil {
		return n, err
	}
	more, err := pushBatch(ctx, q, batch[half:], opts)
	return n + more, err
}
