package admin

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/config"
)

func newContextAdd(a *cli.App) *cobra.Command {
	var protected, replace bool
	cmd := &cobra.Command{
		Use:   "add NAME --servers SERVERS [FLAG…]",
		Short: "Store how to connect to an ensemble",
		Long: `Add stores the flags of this line that say how to connect, under a name. Secrets are
never stored, only where they are: --auth digest:@FILE or digest:env:VAR. With
--read-only, commands that write are refused; with --protected, they ask first.`,
		Example: `  zooctl context add dev -z localhost:2181
  zooctl context add prod -z zk1,zk2,zk3/app --tls-ca ca.pem --auth digest:@/etc/zk.secret --protected`,
		Annotations:       cli.Local(65, 73),
		Args:              cli.Exactly(1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := config.CheckContextName(args[0]); err != nil {
				return cli.Misused(cmd, "%v", err)
			}
			c, err := a.ContextOfFlags(cmd)
			if err != nil {
				return err
			}
			c.Protected = protected
			err = a.Dirs().PutContext(args[0], c, replace)
			if err == nil && a.Shell.Ensemble.Context == args[0] {
				a.UseEnsemble(a.Shell.Ensemble) // a shell follows its own change
			}
			return contextError(cmd, args[0], err)
		},
	}
	cmd.Flags().BoolVar(&protected, "protected", false, "commands that write ask first, or want --yes")
	cmd.Flags().BoolVar(&replace, "replace", false, "replace the context if there is one of this name")
	return cmd
}
