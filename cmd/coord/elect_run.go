package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/coord/internal/holding"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newElectRun(a *cli.App) *cobra.Command {
	var (
		electionFlags lockFlags
		onLost        string
		selector      bool
	)
	electionFlags.Layout = recipes.Curator
	candidate := holding.Candidate{WasSignalled: func() bool { return a.Shell.LastSignal.Swap(0) != 0 }}
	cmd := a.RunsCommand(&cobra.Command{
		Use:        "run PATH [--id ID] [--rejoin] [--on-lost CMD] -- CMD [ARG…]",
		Aliases:    []string{"exec", "campaign"},
		SuggestFor: []string{"join", "start", "try"},
		Short:      "Run a command while leading",
		Long: `Run a command while this machine is the leader, and stand by until then.

When CMD exits, zooctl resigns and exits with its status. With --rejoin it queues again instead,
until SIGTERM or SIGINT. If leadership is lost, or after 'elect resign', the job is ended before the
next candidate leads. SIGHUP is a reload: the leader passes it to CMD, and a standby ignores it.

Curator's LeaderLatch takes part in the election. Curator's LeaderSelector and kazoo's Election wait
for this leader only with --layout both; without it, zooctl warns when one of them joins.

Exit codes:
  79  leadership was lost`,
		Example: `  zooctl elect run /leaders/billing --id "$(hostname)" -- ./billing
  zooctl elect run /leaders/cron --rejoin --on-lost ./alert.sh -- ./cron`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.TemporaryWritesOnly, spec.Topic("fencing")),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		electionFlags.Kind = recipes.Latch
		if selector {
			electionFlags.Kind = recipes.Selector
		}
		electionFlags.isService = !electionFlags.Try
		defer cli.Signals(a).OutlastReloads()()
		return electionFlags.run(a, cmd, paths, argv, func(ctx context.Context, c holding.Client, child runner.Command) (holding.Result, error) {
			if onLost != "" {
				candidate.OnLost = new(a.ChildCommand(a.Line.Target, []string{"sh", "-c", onLost}))
			}
			return candidate.Run(ctx, c, &electionFlags.Request, child)
		})
	})
	electionFlags.addFlags(cmd, holding.Leadership())
	cmd.Flags().BoolVar(&candidate.Rejoin, "rejoin", false, "stand by again when CMD has ended or leadership was lost")
	cmd.Flags().StringVar(&onLost, "on-lost", "", "`CMD`: a line for sh to run after leadership was lost and the job has ended; ZOOCTL_LOST has the reason, ZOOCTL_LOCK_PATH the path")
	cmd.Flags().Var(&electionFlags.Layout, "layout", "`LAYOUT`: which other clients wait for this leader: curator or both")
	spec.Choices(cmd.Flags(), "layout", recipes.Curator, recipes.Both)
	cmd.Flags().BoolVar(&selector, "selector", false, "take part in elections of Curator's LeaderSelector instead of LeaderLatch")
	return cmd
}
