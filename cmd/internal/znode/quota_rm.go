package znode

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

var errNoQuota = errtext.New(ops.ErrNoNode, "no quota is set on this path")

func newQuotaRm(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "rm PATH",
		SuggestFor: []string{"remove", "delete", "del", "clear", "unset"},
		Short:      "Remove the limits of a subtree",
		Long: `Remove the quota of a subtree, or only some of its limits.

The znodes in the subtree are not deleted.`,
		Example: `  zooctl quota rm /app
  zooctl quota rm --hard-bytes /app`,
		Annotations: spec.Writes(spec.Znode, spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				if !slices.ContainsFunc(quotaLimits, func(l quotaLimit) bool { return cmd.Flags().Changed(l.name) }) {
					err := conn.RemoveQuota(ctx, path)
					if errors.Is(err, ops.ErrNoNode) {
						return &ops.Error{Op: "quota rm", Path: path, Err: errNoQuota}
					}
					return err
				}

				all, err := conn.Quotas(ctx, path)
				if err != nil {
					return err
				}
				i := slices.IndexFunc(all, func(q ops.Quota) bool { return q.Path == path })
				if i < 0 {
					return &ops.Error{Op: "quota rm", Path: path, Err: errNoQuota}
				}

				for _, l := range quotaLimits {
					if remove, _ := cmd.Flags().GetBool(l.name); remove {
						*l.field(&all[i]) = -1
					}
				}
				return conn.SetQuota(ctx, all[i])
			})
		},
	}

	for _, l := range quotaLimits {
		cmd.Flags().BoolP(l.name, l.shorthand, false, "remove only the limit set by 'quota set --"+l.name+"'")
	}

	return cmd
}
