package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
)

func newAddAuth(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "addauth SCHEME [SECRET]",
		Short: "Add an identity to the session",
		Long: `Add an identity to the session, and to the background lines that start later.

SECRET is USER:PASSWORD for digest, or @FILE or env:VAR. Without it, the shell asks and hides what you
type. The history omits the line. The identity lasts until 'close' or 'connect', and reaches no other
ensemble and no program that the shell runs.`,
		Example: `  addauth digest @secret
  addauth digest ann:s3cret`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Reads(spec.Word, spec.Word.Optional(), spec.ShellOnly),
		RunE: func(cmd *cobra.Command, args []string) error {
			secret := append(args, "")[1]
			if secret != "" && !aclparse.IsSecretReference(secret) && !a.Shell.Interactive && !a.Shell.Script && a.Shell.Sources == 0 {
				a.Warn("addauth: other users can read the -c argument in the process list: give the secret as @FILE or env:VAR")
			}
			return cli.AddIdentity(a, cmd, args[0], secret)
		},
	}
	cmd.Flags().SetInterspersed(false) // otherwise a secret starting with "-" would be echoed in an "unknown flag" error
	return foregroundOnly(a, cmd)
}
