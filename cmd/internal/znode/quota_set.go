package znode

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
)

// quotaLimit describes the flag for one quota limit.
type quotaLimit struct {
	name, shorthand, usage string
	field                  func(q *ops.Quota) *int64
}

// quotaLimits lists the limit flags. Their short options match zkCli.sh.
var quotaLimits = []quotaLimit{
	{"znodes", "n", "set a soft limit of `N` znodes", func(q *ops.Quota) *int64 { return &q.SoftZnodes }},
	{"hard-znodes", "N", "set a hard limit of `N` znodes", func(q *ops.Quota) *int64 { return &q.HardZnodes }},
	{"bytes", "b", "set a soft limit of `N` bytes of data", func(q *ops.Quota) *int64 { return &q.SoftBytes }},
	{"hard-bytes", "B", "set a hard limit of `N` bytes of data", func(q *ops.Quota) *int64 { return &q.HardBytes }},
}

// quotaSetFlags holds the flags of 'quota set'.
type quotaSetFlags struct {
	limits ops.Quota
}

func newQuotaSet(a *cli.App) *cobra.Command {
	var f quotaSetFlags
	cmd := &cobra.Command{
		Use:        "set PATH",
		SuggestFor: []string{"add", "create"},
		Short:      "Set a quota on a subtree",
		Long: `Limit the znode count or data size of a subtree.

Exceeding a soft limit only logs a warning, while a hard limit can reject writes. The servers ignore
a soft limit if the quota has a hard limit of the same kind. Limits that you do not specify are
unchanged. A value of -1 means no limit. Quotas cannot be nested.`,
		Example: `  zooctl quota set /app --znodes 10000
  zooctl quota set /app --hard-bytes 50M`,
		Annotations: spec.Writes(spec.Znode, spec.ExitCodes(exit.CannotCreate), spec.CreatesNothing),
	}

	for _, limit := range quotaLimits {
		if strings.HasSuffix(limit.name, "bytes") {
			cmd.Flags().VarP(spec.Size(limit.field(&f.limits), -1), limit.name, limit.shorthand, limit.usage)
		} else {
			cmd.Flags().Int64VarP(limit.field(&f.limits), limit.name, limit.shorthand, -1, limit.usage)
		}
	}

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.run(a, cmd, args)
	}

	return cmd
}

// run changes the limits that the flags specify, and keeps the quota's other limits.
func (f *quotaSetFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	some := false
	for _, limit := range quotaLimits {
		some = some || cmd.Flags().Changed(limit.name)
		if *limit.field(&f.limits) < -1 {
			return cli.UsageErrorf(cmd, "--%s must not be negative", limit.name)
		}
	}
	if !some {
		return cli.UsageErrorf(cmd, "a limit is missing: expected --znodes, --hard-znodes, --bytes or --hard-bytes")
	}

	return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		q := ops.Quota{SoftZnodes: -1, HardZnodes: -1, SoftBytes: -1, HardBytes: -1}
		path := a.Shell.Path(args[0])
		old, err := conn.Quotas(ctx, path)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(old, func(q ops.Quota) bool { return q.Path == path }); i >= 0 {
			q = old[i]
		}

		for _, limit := range quotaLimits {
			if cmd.Flags().Changed(limit.name) {
				*limit.field(&q) = *limit.field(&f.limits)
			}
		}
		q.Path = path

		if err := conn.SetQuota(ctx, q); err != nil {
			return err
		}
		return a.IO.Print(render.Silent{Value: q})
	})
}
