package coord

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

const prepareMeeting hints.Hint = "if the znode was created for this barrier, run `zooctl set {path} {value}` to mark it as a barrier and keep its ACL; otherwise use a path that does not exist yet"

// barrierFlags are the flags that 'barrier enter' and 'barrier run' share.
type barrierFlags struct {
	memberCount int
	round       string
	id          string
}

func (f *barrierFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().IntVarP(&f.memberCount, "members", "n", 0, "wait for `N` processes, including this one")
	cmd.Flags().StringVar(&f.round, "round", "", "`NAME`: wait only for processes that use the same round name; each round has its own znode below PATH")
	cmd.Flags().StringVar(&f.id, "id", "", "count processes with the same `ID` only once, for example after a restart")
}

// barrierPath validates the flags and returns the barrier's path, including --round.
func (f *barrierFlags) barrierPath(cmd *cobra.Command, path string) (string, error) {
	if f.memberCount < 1 {
		return "", cli.UsageErrorf(cmd, "-n N is missing or less than 1; specify the number of processes to wait for")
	}
	if f.id == "" && cmd.Flags().Changed("id") {
		return "", cli.UsageErrorf(cmd, "--id is empty")
	}
	if !cmd.Flags().Changed("round") {
		return path, nil
	}
	return path, cli.CheckName(cmd, "--round", f.round, func(name string) { path = ops.Join(path, name) })
}

// reportArrivals calls enter, and shows the members that have arrived at a barrier of n. A terminal shows them during
// the wait. They are also printed if enter times out.
func reportArrivals(ctx context.Context, a *cli.App, conn *ops.Conn, path, id string, n int, enter func() error) (err error) {
	waitreason.ReportArrivalsOnTimeout(ctx, conn, path, cmp.Or(recipelayout.ClientName(id), recipes.Who()), a.IO.ErrorNotice, func() bool {
		defer waitreason.Show(a.IO.Err, a.IO.Quiet, waitreason.Arrivals(conn, path, n))()
		err = enter()
		return isTimeout(ctx, err)
	})
	return err
}

// isTimeout reports whether a wait failed with err because of its -w limit.
func isTimeout(ctx context.Context, err error) bool {
	return errors.Is(cli.TimeoutCause(ctx, err), recipes.ErrWaitTimeout) || errors.Is(err, recipes.ErrBusy)
}

func newBarrierEnter(a *cli.App) *cobra.Command {
	var w cli.WaitFlag
	var barrierOpts barrierFlags

	cmd := &cobra.Command{
		Use:        "enter PATH -n N [-w TIME]",
		Aliases:    []string{"join", "arrive"},
		SuggestFor: []string{"wait", "await"},
		Short:      "Wait until N processes have arrived",
		Long: `Wait until N processes have arrived, so that they start the next phase of a job
together.

Processes pass the barrier in groups of N, in order of arrival. Later arrivals wait for the next
group. Give each phase of a job its own --round, or a restarted member can open the barrier of a
later phase. To set an ACL on PATH in advance, create the znode with the value 'N -1', for example
'3 -1'.

A process that times out or dies is no longer counted. However, if zooctl's watchdog process is also
killed (for example, when a container stops), the dead process is counted until its session expires.
Give each member its own --id so that a restarted member replaces the dead one.

zooctl keeps waiting through outages. After a session expires, zooctl checks whether this process
was part of a group that passed, and exits with code 74 (outcome unknown) if it cannot tell. Without
permission to write a sibling znode of PATH, the outcome is unknown more often.

To share a barrier with Curator's DistributedDoubleBarrier or kazoo's DoubleBarrier, use 'barrier
run'.

Exit codes:
  65  the other processes specified a different N, or the value of PATH is empty or is not a barrier's value
  75  the -w timeout expired; the members that arrived are listed on stderr`,
		Example: `  zooctl barrier enter /job/start -n 3 -w 10m
  ./map.sh && zooctl barrier enter /job/phase --round map -n 3 -w 1h && ./reduce.sh`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := barrierOpts.barrierPath(cmd, a.Shell.Path(args[0]))
			if err != nil {
				return err
			}

			m := barrier.NewMeeting(path, barrierOpts.memberCount)
			m.ID, m.NamedRound = barrierOpts.id, barrierOpts.round != ""
			err = a.Sessions.Await(cmd, w, path, barrierTimeoutMessage(barrierOpts.memberCount), func(ctx context.Context, conn *ops.Conn, _ bool) error {
				a.Processes.StartGuard(conn)
				return reportArrivals(ctx, a, conn, path, barrierOpts.id, barrierOpts.memberCount, func() error {
					return m.Join(spec.WaitOf(cmd).Context(ctx, recipes.ErrBusy), conn)
				})
			})
			if errors.Is(err, barrier.ErrUnprepared) {
				return &cli.Failure{Err: err, Hint: prepareMeeting.With(path, string(recipelayout.FormatMeeting(barrierOpts.memberCount, -1)))}
			}
			return err
		},
	}

	w.Flag(cmd)
	barrierOpts.addFlags(cmd)

	return cmd
}
