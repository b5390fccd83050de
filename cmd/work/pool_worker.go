package work

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newPoolWorker(a *cli.App) *cobra.Command {
	var (
		opts    pool.WorkerOptions
		replace string
		mayLead bool
	)
	cmd := a.RunsCommand(&cobra.Command{
		Use:   "worker PATH [-j N] [--tags TAG,…] [--until-empty] -- CMD [ARG…]",
		Short: "Do tasks of a pool by running a command",
		Long: `Worker joins the pool at PATH and runs CMD for each task that it gets, up to -j at the
same time. CMD reads the task from its stdin, and the end of its output is kept as the result.
Its exit status decides about the task:

  0              the task is done
  75             not now: tried again later
  65             the task is bad: it is dead at once
  other, signal  a failure: tried again as often as the pool says

With -I {} the task also replaces {} in the arguments of CMD, as in xargs. CMD finds in its
environment:

  ZOOCTL_ITEM   the task, unless it contains a NUL or has more than 128 KiB
  ZOOCTL_TASK   the name of the task
  ZOOCTL_TRY    how often the task was started, with this time
  ZOOCTL_FENCE  a number that is greater than that of every earlier try: the target of CMD's
                writes can refuse a smaller one

One of the workers is elected as the dispatcher, which assigns the tasks; with --may-lead=false
this worker does not take part in that election. When a worker dies, others get its tasks. Those
that it had started count as tried, so a task that kills its workers is dead in the end. A worker
that loses its session ends its commands before other workers can get the tasks, and joins again.

A task that has failed goes to another worker, if there is one. A worker whose failures succeed
elsewhere gets few tasks until it succeeds again, and 'zooctl status' names it. If CMD cannot be
started, the worker gives its tasks back untried and exits with 126 or 127.

With --until-empty it exits with 0 once all tasks of the pool have ended, also those of other
workers. After the first SIGTERM or SIGINT, the worker takes no more tasks, waits for the running
commands, and exits with 0. After the second it ends them.`,
		Example: `  zooctl pool worker /jobs -j 4 -- ./job.sh
  zooctl pool worker /jobs --tags gpu -I {} -- ./render --input {}`,
		Annotations: spec.Writes(spec.Znode, spec.Program),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		if opts.Slots < 1 {
			return cli.UsageErrorf(cmd, "-j wants a number above 0")
		}
		if err := checkReplace(cmd, replace, argv); err != nil {
			return err
		}
		opts.NeverLead = !mayLead
		return poolFailure(cmd, paths[0], poolWorker(a, cmd, paths[0], opts, replace, argv))
	})
	replaceFlag(cmd, &replace)
	f := cmd.Flags()
	f.IntVarP(&opts.Slots, "jobs", "j", 1, "do `N` tasks at the same time")
	spec.UntilEmptyVar(cmd, &opts.UntilEmpty, "all tasks of the pool have ended")
	f.Var((*cli.Duration)(&opts.Limit), "limit", "end a command that runs longer than `TIME`; that is a failure")
	f.StringSliceVar(&opts.Tags, "tags", nil, "also do tasks that need some of these `TAGS`")
	f.StringVar(&opts.Name, "name", "", "`NAME` of the worker in lists; the default is the host and the process")
	f.BoolVar(&mayLead, "may-lead", true, "take part in the election of the dispatcher")
	return cmd
}

// poolWorker does tasks until a signal ends it.
func poolWorker(a *cli.App, cmd *cobra.Command, path string, opts pool.WorkerOptions, replace string, argv []string) error {
	run, err := parallelCommand(a, cmd, argv)
	if err != nil {
		return err
	}
	ctx, begin, stop := cli.WorkerSignals(a)
	defer stop()
	opts.Do, opts.Drain = pool.CommandWith(run, replace), begin.Done()
	opts.OnMessage = a.Notice
	if !opts.UntilEmpty {
		a.KeepTrying()
	}
	err = a.WithSession(begin, func(conn *ops.Conn) error {
		sdnotify.Ready("working in the pool " + path)
		return pool.Work(ctx, conn, path, opts)
	})
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case begin.Err() != nil && errors.Is(err, context.Canceled):
		return nil // it looked for a server, and had nothing to finish
	}
	return err
}

// parallelCommand returns a command that can run several times at once: it has neither the stdin
// nor the signals of this program. It fails if there is no such command.
func parallelCommand(a *cli.App, cmd *cobra.Command, argv []string) (runner.Command, error) {
	t, err := a.Target(cmd.Context())
	if err != nil {
		return runner.Command{}, err
	}
	if !runner.Supported() {
		return runner.Command{}, runner.ErrUnsupported
	}
	run := a.ChildCommand(t, argv)
	run.Stdin = nil
	run.IgnoreSignals = true
	return run, run.Check()
}
