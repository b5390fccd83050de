package repl

import (
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newExit(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "exit [STATUS]",
		Aliases: []string{"quit", `\q`},
		Short:   "Exit the shell",
		Long: `Exit the shell with exit code STATUS (default 0).

Exiting closes the session, which deletes the ephemeral znodes that you created in this shell.`,
		Example: `  exit
  exit 1`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.Word.Optional(), spec.ShellOnly),
		RunE: func(cmd *cobra.Command, args []string) error {
			status := 0
			if len(args) == 1 {
				n, err := strconv.Atoi(args[0])
				if err != nil || n < 0 || n > 255 {
					return cli.UsageErrorf(cmd, "%q is not an exit code from 0 to 255", args[0])
				}
				status = n
			}
			a.Shell.Exited, a.Shell.ExitStatus = true, status
			return nil
		},
	}
}
