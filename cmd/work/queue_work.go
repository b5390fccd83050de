package work

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

func newQueueWork(a *cli.App) *cobra.Command {
	var (
		flags queueFlags
		opts  queue.WorkOptions
	)
	cmd := a.RunsCommand(&cobra.Command{
		Use:   "work PATH [-j N] [--until-empty] [--halt] -- CMD [ARG…]",
		Short: "Run a command for each item of a queue",
		Long: `Work takes items from the queue at PATH and runs CMD for each, with the item on its
stdin: one at a time, or with -j several. The exit status of CMD decides about the item:

  0              the item is done
  75             not now: tried again after a pause, as often as needed
  65             the item is bad: it becomes a dead letter at once
  other, signal  a failure: tried again after a pause that doubles each time, up to --tries
                 times; then the item becomes a dead letter, which 'queue dead' lists

With -I {} the item also replaces {} in the arguments of CMD, as in xargs. An item that no
argument can hold becomes a dead letter. CMD finds in its environment:

  ZOOCTL_ITEM        the item, unless it contains a NUL or has more than 128 KiB
  ZOOCTL_TRY         how often CMD was run for the item, with this time
  ZOOCTL_QUEUE_PATH  the path of the queue
  ZOOCTL_QUEUE_NODE  the path of the item, which no other item ever has
  ZOOCTL_SERVERS     the ensemble

An item that has failed goes to another worker, if there is one. A worker whose failures succeed
elsewhere backs off until it succeeds again, and 'zooctl status' names it. If CMD cannot be
started, or fails when the reader of the output has gone, the worker gives the item back untried
and exits: with 126, 127 or 141.

After the first SIGTERM or SIGINT, the worker takes no more items, waits for the running
commands, and exits with 0. After the second it ends them, and their items are in the queue as
if they had not been tried. If a worker dies, or loses its session, other workers get its items,
which may be half done: CMD must allow for an item that is processed twice. A worker that loses
its session ends its commands, connects again and continues.

With --until-empty it exits with 0 once the queue has no items left, delayed ones and those of
other workers included. Without it, it waits for more. With --halt it takes no more items
once the queue has a dead letter, of any worker or of an earlier run, waits for the running
commands, and exits with 1.`,
		Example: `  zooctl queue work /todo -j 4 --until-empty -- ./convert.sh
  zooctl queue work /videos -I {} -- ffmpeg -i {} {}.webm`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.Exits(exit.No)),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		switch {
		case opts.Jobs < 1:
			return cli.UsageErrorf(cmd, "-j wants a number above 0")
		case opts.Tries < 1:
			return cli.UsageErrorf(cmd, "--tries wants a number above 0")
		}
		if err := checkReplace(cmd, opts.Placeholder, argv); err != nil {
			return err
		}
		return queueWork(a, cmd, paths[0], flags, opts, argv)
	})
	flags.add(cmd)
	cmd.Flags().IntVarP(&opts.Jobs, "jobs", "j", 1, "run up to `N` commands at the same time")
	spec.UntilEmptyVar(cmd, &opts.Drain, "the queue has no items left")
	cmd.Flags().BoolVar(&opts.Halt, "halt", false, "exit with 1 when the queue has a dead letter")
	cmd.Flags().IntVar(&opts.Tries, "tries", queue.DefaultTries, "give an item up after `N` failures")
	replaceFlag(cmd, &opts.Placeholder)
	opts.Pause = queue.DefaultPause
	cmd.Flags().Var((*cli.Duration)(&opts.Pause), "pause", "wait for `TIME` after the first failure, then twice as long each time")
	cmd.Flags().Var((*cli.Duration)(&opts.Limit), "limit", "end a command that runs longer than `TIME`; that is a failure")
	return cmd
}

// queueWork works on a queue until it is told to stop.
func queueWork(a *cli.App, cmd *cobra.Command, path string, flags queueFlags, opts queue.WorkOptions, argv []string) error {
	run, err := parallelCommand(a, cmd, argv)
	if err != nil {
		return err
	}
	ctx, begin, stop := cli.WorkerSignals(a)
	defer stop()
	opts.Stop, opts.OnMessage = begin.Done(), func(line string) { a.Notice(a.Addressed(line)) }
	if !opts.Drain {
		a.KeepTrying()
	}
	config, err := a.DialConfig(ctx, ops.DefaultSessionTimeout)
	if err != nil {
		return err
	}
	dial := func(ctx context.Context) (*ops.Conn, error) {
		conn, err := ops.Dial(ctx, config)
		if err == nil {
			cli.WatchSession(a, conn)
			sdnotify.Ready("working on the queue " + path)
		}
		return conn, err
	}
	return queueFailure(cmd, path, queue.Serve(ctx, dial, flags.at(path), run, opts))
}
