package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
)

func newAddAuth(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "addauth SCHEME [SECRET]",
		Short: "Add credentials to the session",
		Long: `Add credentials to the shell's session, and to background commands that you start later.

SECRET is @FILE, env:VAR or, for the digest scheme, USER:PASSWORD. If you omit SECRET, the shell
prompts for it without echoing your input. The command is not saved in the history. The credentials
apply until you run 'close' or 'connect'. They are never passed to another ensemble or to programs
that the shell runs.`,
		Example: `  addauth digest @secret
  addauth digest ann:s3cret`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Reads(spec.Word, spec.Word.Optional(), spec.ShellOnly),
		RunE: func(cmd *cobra.Command, args []string) error {
			secret := append(args, "")[1]
			if secret != "" && !aclparse.IsSecretReference(secret) && !a.Shell.Interactive && !a.Shell.Script && a.Shell.Sources == 0 {
				a.IO.Warn("addauth: warning: other users can read the -c argument in the process list: give the secret as @FILE or env:VAR")
			}
			return a.Sessions.AddIdentity(cmd, args[0], secret)
		},
	}

	// Without this, a secret that starts with "-" would be echoed in an "unknown flag" error.
	cmd.Flags().SetInterspersed(false)

	return foregroundOnly(a, cmd)
}
