package znode

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

func newTouch(a *cli.App) *cobra.Command {
	noCreate := false

	cmd := &cobra.Command{
		Use:   "touch PATH…",
		Short: "Create znodes, or mark them as changed",
		Long: `Create missing znodes and their parents. For existing znodes, trigger their watches without
changing the data.

An existing znode gets a new version and modification time. touch never overwrites a concurrent
change by another client.`,
		Example: `  zooctl touch /app/flags/maintenance
  zooctl touch --no-create /app/config`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Pattern.OneOrMore(), spec.NamesNewZnodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var all []statResult
				var failures ops.Failures
				for _, path := range paths {
					stat, err := conn.Update(ctx, path, func(data []byte, _ ops.Stat) ([]byte, error) { return data, nil })
					if errors.Is(err, ops.ErrNoNode) && !noCreate && !pattern.HasWildcard(a.Shell.Pattern(path)) {
						stat, err = createIfMissing(ctx, conn, path)
					}
					if err == nil {
						all = append(all, statResult{Path: path, Stat: stat})
					} else if err = failures.Add(err); err != nil {
						if len(all) > 0 {
							a.IO.ErrorWarning(display.PartialProgress(ctx, "touch", path, display.CountPhrase(len(all), "znode", "touched"), err))
						}
						return err
					}
				}

				return cmp.Or(a.IO.Print(render.Silent{Value: all}), failures.OrNil())
			})
		},
	}

	cmd.Flags().BoolVar(&noCreate, "no-create", false, "fail if the znode is missing")

	return cmd
}

// createIfMissing creates an empty znode and returns its Stat. It also succeeds if another client creates the
// znode first.
func createIfMissing(ctx context.Context, conn *ops.Conn, path string) (ops.Stat, error) {
	_, err := conn.Create(ctx, path, nil, ops.CreateOptions{Parents: true})
	if errors.Is(err, ops.ErrNodeExists) {
		stat, _, err := conn.Exists(ctx, path) // the znode may already be gone again
		return stat, err
	}
	if err != nil {
		return ops.Stat{}, err
	}
	return mutation.StatAtCreation(ctx, conn, path, 0), nil
}
