package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newPwd(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "pwd",
		Short: "Print the path of the current znode",
		Long:  `Print the path of the current znode, which is the working directory for relative paths.`,
		Example: `  pwd
  pwd -o json`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.ShellOnly),
		RunE: func(*cobra.Command, []string) error {
			return a.IO.PrintPath(a.Shell.Dir)
		},
	}
}
