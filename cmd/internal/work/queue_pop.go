package work

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/sys/pipe"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// itemJSON is the JSON and YAML form of a queue item.
type itemJSON struct {
	Path string `json:"path"`
	Try  int    `json:"try,omitempty"`
	render.Payload
}

// popOptions holds the flags of 'queue pop'.
type popOptions struct {
	count int
	all   bool
	null  bool
	wait  time.Duration
}

func newQueuePop(a *cli.App) *cobra.Command {
	var (
		flags queueFlags
		opts  popOptions
	)

	cmd := &cobra.Command{
		Use:        "pop PATH [-n N|--all] [-w TIME]",
		SuggestFor: []string{"get", "take", "dequeue", "receive", "consume", "lpop", "rpop", "blpop"},
		Short:      "Take items from a queue and print them",
		Long: `Take items out of a queue and print them. To keep items whose processing fails, use
'queue work'.

A single item is printed byte for byte. Multiple items are printed one per line.

An item is deleted only after it has been printed. On Linux, zooctl also waits until the item has
been read from the pipe, so 'pop --all | head -3' removes exactly three items. On macOS, that
command may remove a fourth item. A parent process must read the pipe before it waits for zooctl.

If zooctl is killed before it deletes printed items, they return to the queue when the session
expires. Up to 256 items may then be delivered twice. If stdout is closed, no items are removed. To
discard items, redirect the output to /dev/null.

Exit codes:
  74  a write got no reply, or --timeout expired partway; a printed item may be delivered again
  75  no item is available, or none arrived before the -w timeout`,
		Example: `  job=$(zooctl queue pop /todo -w 1m)
  zooctl queue pop /todo --all -0 | xargs -0 -n1 echo`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case opts.count < 1:
				return cli.UsageErrorf(cmd, "-n must be at least 1")
			case opts.all && cmd.Flags().Changed("count"):
				return cli.UsageErrorf(cmd, "-n and --all cannot be used together")
			case isStdoutClosed(a.IO.Out):
				return cli.UsageErrorf(cmd, "stdout is closed, so no item was taken; to discard items, redirect stdout to /dev/null")
			}

			path := a.Shell.Path(args[0])
			err := wrapQueueError(cmd, path, a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				return pop(ctx, a, cmd, conn, flags.location(path), opts)
			}))
			return hintIfPool(cmd, path, err, countPoolTasks)
		},
	}

	flags.addFlags(cmd)
	cmd.Flags().IntVarP(&opts.count, "count", "n", 1, "take up to `N` items")
	cmd.Flags().BoolVar(&opts.all, "all", false, "take all items")
	cmd.Flags().BoolVarP(&opts.null, "null", "0", false, "end each item with a NUL instead of a newline")
	spec.OptionalWaitVar(cmd, &opts.wait)

	return cmd
}

// pop claims and prints items. It deletes an item only after deliver has succeeded for it.
func pop(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn, at queue.Place, opts popOptions) (err error) {
	var k *queue.Consumer
	var first *queue.Item
	claim := func(conn *ops.Conn) error {
		q, err := queue.Open(conn, at)
		if err != nil {
			return err
		}
		k = q.NewConsumer()
		defer waitreason.Show(a.IO.Err, a.IO.Quiet || opts.wait == 0, waitreason.NoItem(conn, at.Path))()
		if first, err = claimNext(ctx, k, a.Line.WaitLeft(opts.wait)); err != nil {
			k.Close()
		}
		return err
	}

	if opts.wait == 0 {
		err = claim(conn)
	} else {
		sessions := a.Sessions.Keep(ctx, true)
		defer sessions.Close()

		// The prompt keeps its session after Ctrl-C, so a wait on that session would have to outlast an outage to
		// delete its znodes. A separate session can be abandoned instead, if one can be opened.
		if a.Shell.Interactive {
			_, _ = sessions.Conn(ctx)
		}
		if sessions.Current() == nil {
			sessions.Borrow(conn)
		}
		err = waitThroughOutages(ctx, sessions, opts.wait, queue.ErrEmpty, claim)
	}
	if err != nil {
		return err
	}
	defer k.Close()

	end, maxItems := "", opts.count
	switch {
	case opts.null:
		end = "\x00"
	case opts.all || opts.count > 1:
		end = "\n"
	}
	if opts.all {
		maxItems = 0
	}

	delivered := 0
	err = k.Deliver(ctx, first, maxItems, func(item *queue.Item) error {
		err := deliver(ctx, a, item, end)
		if err == nil {
			delivered++
		}
		return err
	})
	if maxItems != 1 && !isReaderGone(err) {
		// Use the command's context, because ctx would also report unconfirmed claims, which do not affect the number
		// delivered.
		reportPartialProgress(cmd.Context(), a, cmd, err, delivered, "item", "delivered")
	}

	if errors.Is(err, ops.ErrOutcomeUnknown) && !errors.Is(err, queue.ErrClaimUnconfirmed) {
		return &cli.Failure{Err: err, Hint: "the printed item may still be in the queue, so it may be delivered again"}
	}

	// After exit code 75 a script assumes that nothing was taken, and would discard the printed items.
	if cause := context.Cause(ctx); err != nil && delivered > 0 && errors.Is(cause, failure.ErrTimedOut) {
		return &cli.Failure{
			Op:   cli.CommandName(cmd),
			Err:  errtext.New(ops.ErrOutcomeUnknown, "%v; some items were already taken from the queue", cause),
			Hint: "process the printed items, then run the command again for the rest",
		}
	}
	return err
}

// claimNext claims the next item, waiting up to wait for one to arrive.
func claimNext(ctx context.Context, k *queue.Consumer, wait time.Duration) (*queue.Item, error) {
	if wait == 0 {
		return k.TryNext(ctx)
	}
	errTimeout, cancel := context.WithTimeoutCause(ctx, wait, queue.ErrEmpty)
	defer cancel()
	item, err := k.Next(errTimeout, false)
	if err != nil && ctx.Err() == nil && errTimeout.Err() != nil && !errors.Is(err, queue.ErrEmpty) && !errors.Is(err, ops.ErrOutcomeUnknown) {
		err = context.Cause(errTimeout)
	}
	return item, err
}

// deliver prints an item. If stdout is a pipe, it then waits until the item has been read from the pipe, on
// systems that can detect this.
func deliver(ctx context.Context, a *cli.App, item *queue.Item, end string) error {
	if ctx.Err() != nil { // after cancellation the item would return to the queue, so do not print it
		return context.Cause(ctx)
	}
	view := render.Data{Items: []render.Datum{{
		Bytes: append(item.Data[:len(item.Data):len(item.Data)], end...),
		Value: itemJSON{item.Path(), item.Try, render.Bytes(item.Data)},
	}}}
	if err := a.IO.Print(view); err != nil {
		return err
	}
	return pipe.AwaitDrained(ctx, a.IO.Out)
}
