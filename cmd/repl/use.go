package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
)

func newUse(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "use NAME",
		Short: "Switch to another context or local cluster",
		Long: `Use makes the following lines work on the ensemble of a context or local cluster, from its root.
Other shells and commands stay where they are: 'context use' chooses for them.`,
		Example: `  use prod
  use staging`,
		GroupID:           cli.GroupShell,
		Annotations:       spec.Local(spec.Word, spec.ShellOnly, spec.Exits(exit.BadData, exit.NotFound)),
		ValidArgsFunction: a.CompleteEnsembles,
		RunE: func(cmd *cobra.Command, args []string) error {
			if a.Shell.Demo != nil {
				return cli.UsageErrorf(cmd, "this shell ends with its ensemble: 'zooctl shell' opens another")
			}
			named, err := a.NamedEnsemble(args[0])
			if err != nil {
				return &cli.Failure{Op: "use", Path: args[0], Err: err, Hint: "'context ls' lists the contexts, 'cluster ls' the local clusters"}
			}
			a.UseEnsemble(named)
			a.Shell.Dir, a.Shell.PreviousDir = "/", ""
			return nil
		},
	}
}
