package repl

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/ops"
)

func newCd(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "cd [PATH|-]",
		Short: "Change the current znode",
		Long: `Change the current znode, which is the working directory for relative paths.

Without PATH, cd changes to the root. 'cd -' returns to the previous znode.`,
		Example: `  cd /app
  cd ..`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Reads(spec.Znode.Optional(), spec.ShellOnly),
		RunE: func(cmd *cobra.Command, args []string) error {
			to := "/"
			switch {
			case len(args) == 1 && args[0] == "-" && a.Shell.PreviousDir == "":
				return cli.UsageErrorf(cmd, "no previous directory")
			case len(args) == 1 && args[0] == "-":
				to = a.Shell.PreviousDir
			case len(args) == 1:
				to = a.Path(args[0])
			}

			err := a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				_, err := conn.Stat(ctx, to)
				return err
			})
			if bad, ok := errors.AsType[*ops.Error](err); ok {
				return &cli.Failure{Op: "cd", Path: to, Err: bad.Err}
			}
			if err == nil {
				a.Shell.PreviousDir, a.Shell.Dir = a.Shell.Dir, to
			}
			return err
		},
	}
}
