package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func newUse(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "use CONTEXT",
		Short: "Go on with the ensemble of another context",
		Long: `Use makes the following lines work on the ensemble of a context, from its root. Other
shells and commands stay where they are: 'context use' chooses for them.`,
		Example: `  use prod
  use staging`,
		GroupID:           cli.GroupShell,
		Annotations:       cli.ShellOnly(cli.Local(65, 66)),
		Args:              cli.Exactly(1),
		ValidArgsFunction: a.CompleteContexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			if a.Shell.Demo != nil {
				return cli.Misused(cmd, "this shell ends with its ensemble: 'zooctl shell' opens another")
			}
			if _, err := a.Dirs().Context(args[0]); err != nil {
				return &cli.Failure{Op: "use", Path: args[0], Err: err, Hint: "'context ls' lists the contexts"}
			}
			a.Shell.Ensemble = cli.Ensemble{Context: args[0]}
			a.Shell.Dir, a.Shell.PreviousDir = "/", ""
			return nil
		},
	}
}
