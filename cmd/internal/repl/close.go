package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newClose(a *cli.App) *cobra.Command {
	return foregroundOnly(a, &cobra.Command{
		Use:   "close",
		Short: "Close the session without exiting the shell",
		Long: `Close the session. This removes its ephemeral znodes, its watches and any credentials added
with 'addauth'.

The next command opens a new session.`,
		Example: `  create -e /mine; close
  close`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Reads(spec.ShellOnly),
		RunE:        func(cmd *cobra.Command, _ []string) error { return a.Sessions.EndSession(cmd.Context()) },
	})
}
