package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/coord/internal/holding"
)

func newSemaphoreRun(a *cli.App) *cobra.Command {
	permits := 0
	var permit lockFlags

	cmd := a.RunsCommand(&cobra.Command{
		Use:        "run PATH --permits N [-n|--try] [-w TIME] -- CMD [ARG…]",
		Aliases:    []string{"exec"},
		SuggestFor: []string{"acquire", "try", "create"},
		Short:      "Run a command while holding one of N permits",
		Long: `Wait for a permit and run a command, so that at most N commands run at once across all
machines.

If clients specify different --permits values, the most recently started client sets the limit for
all of them. Lowering the limit does not affect running commands. Curator's InterProcessSemaphoreV2
can share the semaphore, but applies its own configured limit. zooctl returns CMD's exit code, or
one of the codes below.

Exit codes:
  65  PATH is in use by kazoo's Semaphore, which is not compatible
  75  no permit is free (with --try), or the -w timeout expired
  79  the permit was lost and CMD was terminated; zooctl reports whether CMD stopped before another client acquired the permit`,
		Example: `  zooctl semaphore run /limits/downloads --permits 3 -w 1h -- ./download.sh
  zooctl semaphore run /limits/reindex --permits 1 -w 10m -- ./reindex.sh`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.TemporaryWritesOnly, spec.HelpTopic("fencing")),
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
