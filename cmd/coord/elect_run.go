package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/holding"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newElectRun(a *cli.App) *cobra.Command {
	var (
		lead     lockFlags
		onLost   string
		selector bool
	)
	lead.Layout = recipes.Curator
	candidate := holding.Candidate{WasSignalled: func() bool { return a.Shell.LastSignal.Swap(0) != 0 }}
	cmd := a.RunsCommand(&cobra.Command{
		Use:   "run PATH [--id ID] [--rejoin] [--on-lost CMD] -- CMD [ARG…]",
		Short: "Run a command while leading",
		Long: `Run joins the election at PATH, runs CMD once it is the leader, and resigns when CMD has
ended, with CMD's exit status. 'zooctl elect who' prints the leader's ID, which is HOST:PID
unless given. With --rejoin it then joins the election again, after the waiting candidates,
until SIGTERM or SIGINT ends it. SIGHUP is a reload: a leader passes it on to CMD, and a
standby ignores it.

If the leader loses its session with the servers, CMD and all that it has started are ended
before another candidate can lead, and the exit status is 79. 'zooctl elect resign' ends CMD,
too, and the next candidate leads after that. --on-lost is a line for sh that runs after
leadership was lost and CMD has ended, for example to raise an alarm. It finds the path in
ZOOCTL_LOCK_PATH and the reason in ZOOCTL_LOST.

Candidates of Curator's LeaderLatch take part in the election. With --layout both, those of
Curator's LeaderSelector and kazoo's Election wait for this leader, too; without it, zooctl
warns when one of them joins.

CMD is told what it holds, and ended, as 'zooctl help lock run' says.` + cli.LateWritesHelp,
		Example: `  zooctl elect run /leaders/billing --id "$HOSTNAME" -- ./billing
  zooctl elect run /leaders/cron --rejoin --on-lost 'logger "lost: $ZOOCTL_LOST"' -- ./cron`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.OnlyHolds),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		lead.Kind = recipes.Latch
		if selector {
			lead.Kind = recipes.Selector
		}
		if !lead.Try {
			a.KeepTrying()
		}
		defer cli.Signals(a).OutlastReloads()()
		return lead.run(a, cmd, paths, argv, func(ctx context.Context, c holding.Client, child runner.Command) (holding.Result, error) {
			if onLost != "" {
				candidate.OnLost = new(a.ChildCommand(a.Line.Target, []string{"sh", "-c", onLost}))
			}
			return candidate.Run(ctx, c, &lead.Request, child)
		})
	})
	lead.add(cmd, holding.Leadership())
	cmd.Flags().BoolVar(&candidate.Rejoin, "rejoin", false, "join the election again when CMD has ended or leadership was lost")
	cmd.Flags().StringVar(&onLost, "on-lost", "", "have sh run `CMD` after leadership was lost")
	cmd.Flags().Var(&lead.Layout, "layout", "which other clients wait for this leader: `LAYOUT` is curator or both")
	spec.Choices(cmd.Flags(), "layout", recipes.Curator, recipes.Both)
	cmd.Flags().BoolVar(&selector, "selector", false, "take part in elections of Curator's LeaderSelector instead of LeaderLatch")
	return cmd
}
