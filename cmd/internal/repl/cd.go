package repl

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

func newCd(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "cd [PATH|-]",
		Short: "Change the current znode",
		Long: `Change the current znode, which is the working directory for relative paths.

Without PATH, cd changes to the root. 'cd -' returns to the previous znode. A glob pattern
must match exactly one znode.`,
		Example: `  cd /app
  cd ..`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Reads(spec.Pattern.Optional(), spec.ShellOnly),
		RunE: func(cmd *cobra.Command, args []string) error {
			to, glob := "/", ""
			switch {
			case len(args) == 1 && args[0] == "-" && a.Shell.PreviousDir == "":
				return cli.UsageErrorf(cmd, "no previous directory")
			case len(args) == 1 && args[0] == "-":
				to = a.Shell.PreviousDir
			case len(args) == 1:
				to, glob = a.Shell.Path(args[0]), a.Shell.Pattern(args[0])
			}

			err := a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				_, err := conn.Stat(ctx, to)
				if errors.Is(err, ops.ErrNoNode) && pattern.HasMeta(glob) {
					to, err = onlyMatch(ctx, conn, glob)
				}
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

// onlyMatch returns the znode that matches glob. It fails if there are several, or if an unreadable znode may hide
// another one. With an error, it returns the text of glob.
func onlyMatch(ctx context.Context, conn *ops.Conn, glob string) (string, error) {
	typed := pattern.Plain(glob)
	matches, err := conn.Glob(ctx, glob)
	if err != nil && !errors.Is(err, ops.ErrBadPath) { // a malformed pattern is only a missing path
		return typed, err
	}

	matches = recipelayout.WithoutPlaceholders(matches, glob)
	switch len(matches) {
	case 0:
		return typed, &ops.Error{Op: "cd", Path: typed, Err: ops.ErrNoNode}
	case 1:
		return matches[0], nil
	}

	reason := fmt.Sprintf("the pattern matches %d znodes, such as %s and %s", len(matches), matches[0], matches[1])
	return typed, &cli.Failure{Op: "cd", Path: typed, Err: &cli.UsageError{Reason: reason, Hint: "specify one of them"}}
}
