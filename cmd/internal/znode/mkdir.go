package znode

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
)

func newMkdir(a *cli.App) *cobra.Command {
	var opts ops.CreateOptions

	cmd := &cobra.Command{
		Use:   "mkdir PATH…",
		Short: "Create empty znodes",
		Long: `Create empty znodes.

Every znode can have both a value and children. To create a znode with a value, use 'create'.`,
		Example: `  zooctl mkdir /app /locks
  zooctl mkdir -p /app/jobs/done`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Znode.OneOrMore(), spec.ExitCodes(exit.CannotCreate), spec.NamesNewZnodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				for _, path := range a.Shell.Paths(args) {
					_, err := conn.Create(ctx, path, nil, opts)
					if errors.Is(err, ops.ErrNoNode) {
						return missingParentError(err, ops.Parent(path))
					}
					if err != nil && !(opts.Parents && errors.Is(err, ops.ErrNodeExists)) {
						return err
					}
				}
				return nil
			})
		},
	}

	cmd.Flags().BoolVarP(&opts.Parents, "parents", "p", false, "create missing parents, and succeed if the znode already exists")

	return cmd
}
