package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/healthflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/coord/internal/holding"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newElectRun(a *cli.App) *cobra.Command {
	var (
		electionFlags lockFlags
		onLost        string
		selector      bool
		health        healthflags.Flags
	)
	candidate := holding.Candidate{WasSignalled: func() bool { return a.Shell.LastSignal.Swap(0) != 0 }}

	cmd := a.RunsCommand(&cobra.Command{
		Use:        "run PATH [--id ID] [--rejoin] [--on-lost CMD] -- CMD [ARG…]",
		Aliases:    []string{"exec", "campaign"},
		SuggestFor: []string{"join", "start", "try"},
		Short:      "Run a command while this process is the leader",
		Long: `Wait to be elected leader, and then run a command for as long as this process remains the
leader.

When CMD exits, zooctl resigns and returns CMD's exit code. With --rejoin, zooctl keeps rejoining
the election until it receives SIGTERM or SIGINT. If leadership is lost or someone runs 'elect
resign', zooctl terminates the job before the next candidate takes over. The leader forwards SIGHUP
to CMD as a reload signal. Standbys ignore SIGHUP. CMD must stay in the foreground, because its
daemons are terminated when it exits.

With --rejoin and --health, a leader that has passed no check after 5 minutes gives way if a standby
is waiting. Each time that happens, this candidate allows four times as long.

Curator's LeaderLatch and LeaderSelector, and kazoo's Election, can join the same election. A
candidate creates a znode for each of them, so Curator counts it as three participants. 'lock ls'
lists each candidate once.

Exit codes:
  79  leadership was lost, or the job failed its health check`,
		Example: `  zooctl elect run /leaders/billing --id "$(hostname)" -w 1h -- ./billing
  # Without -w, a standby waits for as long as it takes.
  zooctl elect run /leaders/cron --rejoin --on-lost ./alert.sh -- ./cron`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.TemporaryWritesOnly, spec.HelpTopic("fencing")),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		if err := health.Validate(cmd); err != nil {
			return err
		}

		electionFlags.Kind = recipes.Latch
		if selector {
			electionFlags.Kind = recipes.Selector
		}
		electionFlags.isService = !electionFlags.Try

		defer a.Shell.Signals().OutlastReloads()()
		return electionFlags.run(a, cmd, paths, argv, func(ctx context.Context, c holding.Client, child runner.Command) (holding.Result, error) {
			// A single term with a wait limit may be a batch job, which must not mistake a failed login for a rival.
			if electionFlags.Wait > 0 && !candidate.Rejoin {
				c.Sessions.WaitsForKerberosTicket = false
			}

			if onLost != "" {
				candidate.OnLost = new(a.Processes.ChildCommand(a.Sessions.Resolved, []string{"sh", "-c", onLost}))
			}
			child.Liveness = health.ForJob(child)
			return candidate.Run(ctx, c, &electionFlags.Request, child)
		})
	})

	electionFlags.addFlags(cmd, holding.Leadership())
	health.Add(cmd, "once it has passed, three failures in a row terminate the job and end the leadership")
	cmd.Flags().BoolVar(&candidate.Rejoin, "rejoin", false, "rejoin the election after CMD exits or leadership is lost")
	cmd.Flags().StringVar(&onLost, "on-lost", "", "`CMD`: a shell command to run after leadership is lost and the job has stopped; it receives the reason in ZOOCTL_LOST and the election path in ZOOCTL_LOCK_PATH")
	cmd.Flags().Var(&electionFlags.Layout, "layout", "`LAYOUT`: curator creates one znode, which only LeaderLatch recognizes; both keeps PATH when it is empty, as kazoo requires")
	spec.Choices(cmd.Flags(), "layout", recipes.Curator, recipes.Both)
	cmd.Flags().BoolVar(&selector, "selector", false, "with --layout curator, create the znode for LeaderSelector instead of LeaderLatch")

	return cmd
}
