package coord

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newBarrierRun(a *cli.App) *cobra.Command {
	var w cli.WaitFlag
	var barrierOpts barrierFlags
	var leaveTimeout time.Duration
	var halt bool

	cmd := a.RunsCommand(&cobra.Command{
		Use:   "run PATH -n N [-w TIME] [--leave-wait TIME] [--halt] -- CMD [ARG…]",
		Short: "Start a command in N processes together, and wait for all N",
		Long: `Start a command on N machines together, and return when all N commands have exited.

The first N processes form a round, and later arrivals wait for the next round. If a member dies,
the others wait until its session is closed or expires. If every member passes --halt, a failed
command or a dead member stops the whole round.

Give each barrier its own path. Every ephemeral child of PATH counts as a member, and a child named
"ready" either keeps the barrier closed or is deleted as the leftover of an earlier round.

Curator's DistributedDoubleBarrier and kazoo's DoubleBarrier can share the barrier. With those
clients, use a different --round name for every round, or departing and arriving members will block
each other. If a Curator or kazoo client is waiting, the barrier admits all waiting processes, even
if there are more than N.

zooctl returns CMD's exit code, or one of the codes below.

Exit codes:
  1   --halt stopped the round
  65  the other processes specified a different N
  75  the -w timeout expired, or CMD succeeded but the --leave-wait timeout expired`,
		Example: `  zooctl barrier run /job/reduce -n 3 -w 10m -- ./reduce.sh
  zooctl barrier run /job/nightly -n 3 --round "$(date +%F)" -w 10m -- ./job.sh`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.ExitCodes(exit.No)),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		path, err := barrierOpts.barrierPath(cmd, paths[0])
		if err != nil {
			return err
		}

		opts := barrier.Options{ID: barrierOpts.id, Halt: halt, NamedRound: barrierOpts.round != ""}
		o, err := runInBarrier(a, cmd, path, barrierOpts.memberCount, w, leaveTimeout, opts, argv)
		return a.Processes.ChildResult(cmd.Context(), cmd, path, o, err)
	})

	w.Flag(cmd)
	barrierOpts.addFlags(cmd)
	cmd.Flags().Var((*cli.Duration)(&leaveTimeout), "leave-wait", "`TIME`: wait at most this long for the other members' commands to exit")
	cmd.Flags().BoolVar(&halt, "halt", false, "stop CMD if the command of any member fails")

	return cmd
}

// runInBarrier enters the double barrier at path, and runs argv once n members have arrived.
func runInBarrier(a *cli.App, cmd *cobra.Command, path string, n int, w cli.WaitFlag, leaveTimeout time.Duration, opts barrier.Options, argv []string) (o runner.Outcome, err error) {
	run, err := commandUnderLocks(a, cmd, argv, path)
	if err == nil {
		err = run.Check()
	}
	if err != nil {
		return o, err
	}

	ctx := cmd.Context()
	errTimeout := errtext.New(recipes.ErrWaitTimeout, "%s", barrierTimeoutMessage(n))
	a.Processes.NotifyStatus(runner.EventWaiting, path)

	err = a.Sessions.Keep(ctx, false).RunFor(ctx, time.Duration(w.Time), errTimeout, func(enterCtx context.Context, conn *ops.Conn) error {
		if err := backUpReadyZnode(enterCtx, a, conn, path); err != nil {
			return cli.TimeoutCause(enterCtx, err)
		}

		a.Processes.StartGuard(conn)
		var m *barrier.Member
		err := reportArrivals(enterCtx, a, conn, path, opts.ID, n, func() (err error) {
			m, err = barrier.EnterWith(spec.WaitOf(cmd).Context(enterCtx, errTimeout), conn, path, n, opts)
			return err
		})
		if err != nil {
			return cli.TimeoutCause(enterCtx, err)
		}

		job, hide := explainFinalWait(a, run, path)
		defer hide()
		if o, err = m.Run(ctx, job, leaveTimeout); !o.Lost {
			a.Processes.NotifyStatus(runner.EventReleased, path)
		}
		return err
	})
	return o, err
}

// explainFinalWait returns a copy of run that shows a status line from the time that the job exits until hide is called.
func explainFinalWait(a *cli.App, run runner.Command, path string) (job runner.Command, hide func()) {
	job, hideLine := run, func() {}
	job.OnStart = func() func(bool, error) {
		onEnd := func(bool, error) {}
		if run.OnStart != nil {
			onEnd = run.OnStart()
		}
		return func(interrupted bool, err error) {
			onEnd(interrupted, err)
			hideLine = waitreason.Show(a.IO.Err, a.IO.Quiet, waitreason.Text("waiting for the other members to finish at "+path))
		}
	}
	return job, func() { hideLine() }
}

// backUpReadyZnode saves the barrier's only child in the undo journal if the child is named "ready" and holds
// application data. Double barriers use that name for their start marker, so a member would mistake the znode
// for a leftover of a crashed round and delete it.
func backUpReadyZnode(ctx context.Context, a *cli.App, conn *ops.Conn, path string) error {
	names, _, _ := conn.Children(ctx, path) // entering the barrier hits the same error and handles it
	if !slices.Equal(recipelayout.WithoutPlaceholders(names), []string{recipelayout.BarrierReady}) {
		return nil
	}
	return a.Mutations.SaveForeignValue(ctx, conn, ops.Join(path, recipelayout.BarrierReady), nil, recipelayout.IsReadyValue)
}

// barrierTimeoutMessage returns the timeout message for a barrier of n members.
func barrierTimeoutMessage(n int) string {
	return fmt.Sprintf("timed out waiting for the barrier to open (number of processes required: %d)", n)
}
