package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newPwd(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "pwd",
		Short: "Print the znode where relative paths start",
		Long:  `Print the working directory, where relative paths start.`,
		Example: `  pwd
  pwd -o json`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.ShellOnly),
		RunE: func(*cobra.Command, []string) error {
			return a.PrintPath(a.Shell.Dir)
		},
	}
}
