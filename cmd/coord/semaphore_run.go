package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/holding"
	"github.com/zooctl/zooctl/cmd/internal/spec"
)

func newSemaphoreRun(a *cli.App) *cobra.Command {
	permits := 0
	var permit lockFlags
	cmd := a.RunsCommand(&cobra.Command{
		Use:   "run PATH --permits N [-n|--try] [-w TIME] -- CMD [ARG…]",
		Short: "Run a command while holding one of N permits",
		Long: `Run waits for one of the N permits at PATH, runs CMD while it holds the permit, and
exits as CMD does. On all machines together, no more than N commands run at a time. With
--try it does not wait, and writes nothing if all permits are taken; with -w it waits that
long. Without a permit it exits with 75.

N can change while permits are in use: that of the last command to start applies to all.
If it is smaller, running commands keep their permits, and waiters wait until fewer than N
are left. Services with Curator's InterProcessSemaphoreV2 on PATH share the permits, with a
limit of their own. kazoo's Semaphore needs another PATH; one in use is refused (65).

'zooctl help lock run' explains how CMD runs: the permit is released after the last process
of CMD has ended, and if it is lost, CMD is ended before another client can get it.` + cli.LateWritesHelp,
		Example: `  zooctl semaphore run /limits/downloads --permits 3 -- ./download.sh
  zooctl semaphore run /limits/reindex --permits 1 -w 10m -- ./reindex.sh`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.OnlyHolds),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		if permits < 1 {
			return cli.UsageErrorf(cmd, "--permits N is missing, or less than 1")
		}
		permit.Resource = holding.Permit(permits)
		cmd.SetContext(cli.Disposable(cmd.Context(), a))
		return permit.run(a, cmd, paths, argv, permit.Run)
	})
	permit.add(cmd, holding.Permit(permits))
	cmd.Flags().IntVar(&permits, "permits", 0, "how many commands may run at once: `N`")
	return cmd
}
