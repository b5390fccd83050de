package admin

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/javafiles"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

func newContextRm(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "rm NAME",
		SuggestFor: []string{"delete", "remove", "del"},
		Short:      "Remove a context",
		Long: `Remove a context, and the passwords that 'context add --from' copied for it.

The data in ZooKeeper is not affected.`,
		Example: `  zooctl context rm stage
  zooctl context rm dev && zooctl context ls`,
		Annotations:       spec.Local(spec.Word, spec.ExitCodes(exit.BadData, exit.NotFound, exit.CannotCreate)),
		ValidArgsFunction: cli.NewCompleter(a).Contexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			secrets := javafiles.SecretsOf(a.Shell.Dirs(), args[0])
			if err := a.Shell.Dirs().RemoveContext(args[0]); err != nil {
				return contextError(cmd, args[0], err)
			}

			if a.Shell.Ensemble.Context == args[0] {
				a.Shell.Ensemble = cli.Ensemble{}
			}
			chosen, err := a.Shell.Dirs().Current()
			if err == nil && chosen.Context == args[0] {
				err = a.Shell.Dirs().Choose(config.Choice{})
			}

			return cmp.Or(err, contextError(cmd, args[0], secrets.Prune()))
		},
	}
}
