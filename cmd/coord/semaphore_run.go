package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/coord/internal/holding"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newSemaphoreRun(a *cli.App) *cobra.Command {
	permits := 0
	var permit lockFlags
	cmd := a.RunsCommand(&cobra.Command{
		Use:        "run PATH --permits N [-n|--try] [-w TIME] -- CMD [ARG…]",
		Aliases:    []string{"exec"},
		SuggestFor: []string{"acquire", "try", "create"},
		Short:      "Run a command while holding one of N permits",
		Long: `Run a command once a permit is free, so that at most N run at once on all machines.

The --permits of the last command to start applies to all. If the number shrinks, running commands
keep their permits. Curator's InterProcessSemaphoreV2 shares the permits, with a limit of its own.
The exit status is that of CMD, or one of those below.

Exit codes:
  65  PATH is in use by kazoo's Semaphore, which needs a path of its own
  75  all permits are taken, with --try or after -w
  79  the permit was lost, and CMD was ended; the hint says whether before another client got it`,
		Example: `  zooctl semaphore run /limits/downloads --permits 3 -- ./download.sh
  zooctl semaphore run /limits/reindex --permits 1 -w 10m -- ./reindex.sh`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.TemporaryWritesOnly, spec.Topic("fencing")),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		if permits < 1 {
			return cli.UsageErrorf(cmd, "--permits N is required and must be at least 1")
		}
		permit.Resource = holding.Permit(permits)
		return permit.run(a, cmd, paths, argv, permit.Run)
	})
	permit.addFlags(cmd, holding.Permit(permits))
	cmd.Flags().IntVar(&permits, "permits", 0, "let `N` commands run at once")
	return cmd
}
