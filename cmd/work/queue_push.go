package work

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// pushResult is the JSON and YAML output of 'queue push'.
type pushResult struct {
	Path   string `json:"path"`
	Pushed int    `json:"pushed"`
}

// queuePushFlags holds the flags of 'queue push'.
type queuePushFlags struct {
	queue      queueFlags
	opts       queue.PushOptions
	value      cli.Value
	stdinItems stdinFlags
}

func newQueuePush(a *cli.App) *cobra.Command {
	var f queuePushFlags
	cmd := &cobra.Command{
		Use:        "push PATH [VALUE|-] [--lines|-0]",
		Aliases:    []string{"submit", "put", "add", "enqueue", "send"},
		SuggestFor: []string{"create", "publish", "lpush", "rpush"},
		Short:      "Add items to a queue",
		Long: `Add items to a queue, which is created if it is missing.

Pass the item as an argument, on stdin with "-", or in a file with --file. With --lines or -0,
zooctl pushes items as they arrive on stdin, and reconnects if its session expires. --lines accepts
UTF-8 or UTF-16, with Unix or Windows line endings. Workers receive each line with a trailing
newline, which the shell's read command requires.

If a server fails, zooctl checks whether the items were stored, so no item is lost or duplicated. If
the session expires during a write and zooctl cannot tell, it exits with code 74 (outcome unknown).
With --lines or -0, it also lists the affected items. Queues are designed for thousands of small
items.`,
		Example: `  zooctl queue push /todo --lines < todo.txt
  find . -name '*.wav' -print0 | zooctl queue push /todo -0
  # The item is added only once, even if several machines run this command.
  zooctl queue push /todo report.csv --id "report-$(date +%F)"`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.ReadsInput),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	f.queue.addFlags(cmd)
	f.value.Flag(cmd)
	f.stdinItems.addFlags(cmd)
	cmd.Flags().IntVarP(&f.opts.Priority, "priority", "p", queue.DefaultPriority, "`N`: the priority, from 0 to 999; lower numbers are processed first")
	cmd.Flags().StringVar(&f.opts.ID, "id", "", "skip the push if an item with this `ID` was pushed today or yesterday, even if it has been processed")
	cmd.Flags().Var((*cli.Duration)(&f.opts.Delay), "delay", "`TIME`: make the item available to consumers only after this delay")
	cmd.Flags().BoolVar(&f.opts.Force, "force", false, "allow more than 10000 items, or an item of more than 256 kB")

	return cmd
}

// run pushes one item, or the items on stdin.
func (f *queuePushFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	path := a.Path(args[0])
	f.opts.Prioritized = cmd.Flags().Changed("priority")

	if f.stdinItems.lines && f.stdinItems.null {
		return cli.UsageErrorf(cmd, "--lines and -0 cannot be used together")
	}
	if f.stdinItems.enabled() && f.opts.ID != "" {
		return cli.UsageErrorf(cmd, "--id cannot be used with --lines or -0")
	}
	if cmd.Flags().Changed("id") && f.opts.ID == "" {
		a.ErrorNotice("--id is empty, so this push is not deduplicated; check the variable, or leave --id out")
	}

	if f.stdinItems.enabled() {
		if f.value.File != "" || (len(args) == 2 && args[1] != "-") {
			return cli.UsageErrorf(cmd, "the flags --lines and -0 read stdin, and cannot be used with VALUE or --file")
		}
		return hintIfOutcomeUnknown(cmd, path, pushFromStdin(a, cmd, path, f.queue, f.opts, f.stdinItems), listItems)
	}

	data, given, err := f.value.Read(a, cmd, path, args[1:])
	if err != nil {
		return err
	}
	if !given {
		return cli.UsageErrorf(cmd, "specify an item: pass its value as an argument, pass - to read it from stdin, or use one of the flags --file, --lines and -0")
	}

	err = runQueueOp(a, cmd, path, f.queue, func(ctx context.Context, q *queue.Queue) error {
		n, err := q.Push(cli.Disposable(ctx, a), [][]byte{data}, f.opts)
		if err != nil {
			return err
		}
		if n == 0 {
			reportDuplicate(a, cmd, path, f.opts.ID)
		}
		return a.Print(render.Silent{Value: pushResult{path, n}})
	})
	return hintIfOutcomeUnknown(cmd, path, err, listItems)
}

// reportDuplicate explains that a push was skipped because of its ID. Scripts rely on such skips, so a log gets a
// message only if the ID may have been meant as a mere label.
func reportDuplicate(a *cli.App, cmd *cobra.Command, path, id string) {
	if userSeesNotices(a) && guess.SynonymUsed(a.ParsedLine(), "id") == "" {
		a.Notice(cli.Label(cli.CommandName(cmd), path) + fmt.Sprintf("skipped, because an item with the ID %q was already pushed today or yesterday", id))
		return
	}
	guess.WarnOfDuplicateID(a.ParsedLine(), a.Notice, "the item was dropped")
}

// pushFromStdin pushes the items read from stdin.
func pushFromStdin(a *cli.App, cmd *cobra.Command, path string, flags queueFlags, opts queue.PushOptions, stdinItems stdinFlags) error {
	opts.Lines = stdinItems.lines
	return wrapQueueError(cmd, path, a.Do(cmd, func(ctx context.Context, first *ops.Conn) error {
		q, err := queue.Open(first, flags.location(path))
		if err != nil {
			return err
		}

		sessions := a.Keep(ctx, false)
		sessions.Borrow(first)
		defer sessions.Close()

		sum, opened := 0, first
		err = stdinItems.forEachBatch(a, func(batch [][]byte) error {
			err := writeThroughOutages(ctx, sessions, func(conn *ops.Conn) (err error) {
				if len(batch) == 0 {
					return createEmptyQueue(ctx, conn, path)
				}

				// The queue is tied to one connection, so a new session must open it again.
				if conn != opened {
					if q, err = queue.Open(conn, flags.location(path)); err != nil {
						return err
					}
					opened = conn
				}

				n, err := q.PushInBatches(ctx, batch, opts)
				sum, batch = sum+n, batch[n:]
				return err
			})
			return describeUnconfirmed(err, sum, len(batch))
		})
		if err != nil {
			reportPartialProgress(ctx, a, cmd, err, sum, "item", "pushed")
			return err
		}

		return a.Print(render.Silent{Value: pushResult{path, sum}})
	}))
}

// createEmptyQueue creates the queue's znode if it is missing. An empty znode is an empty queue in every layout.
func createEmptyQueue(ctx context.Context, conn *ops.Conn, path string) error {
	isUnknown := func(err error) bool { return errors.Is(err, ops.ErrOutcomeUnknown) }
	return ops.Retry(ctx, isUnknown, func() error { // safe to retry: a duplicate create is rejected
		_, exists, err := conn.Exists(ctx, path)
		if err == nil && !exists {
			_, err = conn.Recipe(path).Create(ctx, path, nil, ops.CreateOptions{Parents: true})
		}
		if errors.Is(err, ops.ErrNodeExists) {
			return nil
		}
		return err
	})
}

// hintIfOutcomeUnknown adds a hint to an "outcome unknown" error that explains how to check which items were added.
func hintIfOutcomeUnknown(cmd *cobra.Command, path string, err error, list hints.Hint) error {
	if !errors.Is(err, ops.ErrOutcomeUnknown) {
		return err
	}
	return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: cli.TrimPath(err, path), Hint: list.With(path)}
}
