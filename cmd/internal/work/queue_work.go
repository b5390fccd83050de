package work

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/healthflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

func newQueueWork(a *cli.App) *cobra.Command {
	var (
		flags  queueFlags
		opts   queue.WorkOptions
		health healthflags.Flags
	)
	cmd := a.RunsCommand(&cobra.Command{
		Use:        "work PATH [-j N] [--until-empty] [--halt] -- CMD [ARG…]",
		Aliases:    []string{"worker"},
		SuggestFor: []string{"run", "exec", "consume", "process"},
		Short:      "Run a command for each item of a queue",
		Long: `Run a command for each item of a queue, on as many machines as you like.

CMD receives the item on stdin, or with -I as an argument instead. A failed item is retried after a
pause. After --tries failures, the item becomes a dead letter, which 'queue dead' lists.

An attempt does not count as a failure if CMD exits with code 75 (try again later), or if you
terminate CMD by signalling the worker twice. With -I, an item that cannot be passed as a
command-line argument becomes a dead letter immediately.

Exit codes:
  1    with --until-empty, the queue has a dead letter that is newer than this worker; with --halt, it has any dead letter
  141  the output pipe was closed, and CMD failed or its output was lost; the item is requeued without counting an attempt, unless --limit has passed`,
		Example: `  zooctl queue work /todo -j 4 --prefix --until-empty -- ./convert.sh
  zooctl queue work /videos -I {} -- ffmpeg -i {} {}.webm`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.ExitCodes(exit.No)),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		switch {
		case opts.Jobs < 1:
			return cli.UsageErrorf(cmd, "-j must be at least 1")
		case opts.Tries < 1:
			return cli.UsageErrorf(cmd, "--tries must be at least 1")
		}

		if err := checkPlaceholders(a, cmd, argv, opts.Placeholder, `"${ZOOCTL_QUEUE_NODE##*/}"`); err != nil {
			return err
		}
		if err := cmp.Or(validateReplaceFlag(cmd, opts.Placeholder, argv), resolveStreamFlags(cmd, &opts.Streams)); err != nil {
			return err
		}
		if err := health.Validate(cmd); err != nil {
			return err
		}

		return runQueueWorker(a, cmd, paths[0], flags, opts, health, argv)
	})

	flags.addFlags(cmd)
	cmd.Flags().IntVarP(&opts.Jobs, "jobs", "j", 1, "run up to `N` commands at once")
	spec.UntilEmptyVar(cmd, &opts.UntilEmpty, "the queue is empty, with no delayed or in-progress items")
	cmd.Flags().BoolVar(&opts.Halt, "halt", false, "take no more items once there is a dead letter")
	cmd.Flags().IntVar(&opts.Tries, "tries", queue.DefaultTries, "give up on an item after `N` failures")
	cmd.Flags().StringVar(&opts.ID, "id", "", "`ID`: the name shown to other clients (default HOST:PID)")
	addReplaceFlag(cmd, &opts.Placeholder)
	addStreamFlags(cmd, &opts.Streams, "the output")
	opts.Pause = queue.DefaultPause
	cmd.Flags().Var((*cli.Duration)(&opts.Pause), "pause", "`TIME`: the delay before the first retry; it doubles after each failure")
	cmd.Flags().Var((*cli.Duration)(&opts.Limit), "limit", "`TIME`: terminate a command after this long, and count the attempt as failed")
	health.Add(cmd, "take new items only while it succeeds")

	return cmd
}

// runQueueWorker runs argv for each item of the queue. It returns after a signal or an error, or when
// --until-empty or --halt applies.
func runQueueWorker(a *cli.App, cmd *cobra.Command, path string, flags queueFlags, opts queue.WorkOptions, health healthflags.Flags, argv []string) error {
	run, err := parallelCommand(a, cmd, argv)
	if err != nil {
		return err
	}

	ctx, acceptCtx, stop := a.Processes.WorkerSignals()
	defer stop()
	opts.Stop = acceptCtx.Done()
	opts.Health, opts.Every = health.ForWorker(run)
	opts.OnMessage = func(line string) { a.IO.Notice(a.IO.Addressed(line)) }
	opts.OnWarning = func(line string) { a.IO.Warn(a.IO.Addressed(line)) }

	sessions := a.Sessions.Keep(ctx, !opts.UntilEmpty)
	sessions.FailAfterDataLoss = opts.UntilEmpty

	idle := waitreason.IdleInQueue(flags.location(path))
	defer idle.Report(a.IO.Err, a.IO.Quiet, &run, a.IO.Notice)()

	dial := func(ctx context.Context) (*ops.Conn, error) {
		conn, err := sessions.OpenForLoop(ctx, sessions.OnOutage)
		if err == nil {
			idle.Conn.Store(conn)
			sdnotify.Ready("working on the queue " + path)
		}
		return conn, err
	}

	err = queue.Serve(ctx, dial, flags.location(path), run, opts)
	result := hintIfPool(cmd, path, wrapQueueError(cmd, path, err), runPoolTasks)
	hasFailed := err != nil && !errors.Is(err, queue.ErrDeadLetter)
	if hasFailed || !opts.UntilEmpty || acceptCtx.Err() == nil {
		return result
	}

	// A signal has interrupted --until-empty. The result depends on whether the work was finished anyway.
	interruption := interruptedBatchResult(ctx, a, sessions, func(ctx context.Context, conn *ops.Conn) bool {
		q, err := queue.Open(conn, flags.location(path))
		if err != nil {
			return false
		}
		n, err := q.Count(ctx)
		if err != nil {
			return false
		}

		halted := opts.Halt && n.Dead != 0
		return n.Items == 0 && !halted
	})
	return cmp.Or(interruption, result)
}
