package coord

import (
	"context"
	"errors"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

const inspectTaken hints.Hint = "run `zooctl tree {path}` to inspect the existing znode; if it is an old latch, delete it with `zooctl rm -r {path}`"

const convertToLatch hints.Hint = "if the empty znode was created for this latch, run `zooctl set {path} {count}` to make it a latch and keep its ACL; otherwise use another path"

func newLatchCreate(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "create PATH N",
		Aliases:    []string{"init"},
		SuggestFor: []string{"set"},
		Short:      "Create a latch that opens after N hits",
		Long: `Create a latch that opens after N hits.

Missing parents are created too. A latch stays open, so delete it before the next run. If waiters may
start before that, give each run its own path.

Exit codes:
  73  a znode exists at PATH`,
		Example: `  zooctl rm -rf /loaded
  zooctl latch create /loaded 4
  run=$(zooctl counter next /runs) && zooctl latch create "/loaded-$run" 4`,
		Annotations: spec.Writes(spec.Znode, spec.Word, spec.ExitCodes(exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.Atoi(args[1])
			if err != nil || n < 1 {
				return cli.UsageErrorf(cmd, "the latch count N must be a positive integer, got %q", args[1])
			}

			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				l, err := barrier.MakeLatch(ctx, conn, a.Shell.Path(args[0]), n)
				// Do not suggest removing a latch that the user has no permission to recreate.
				if errors.Is(err, ops.ErrNodeExists) && !errors.Is(err, ops.ErrNoAuth) {
					hint := inspectTaken.With(l.Path)
					if stat, err := conn.Stat(ctx, l.Path); err == nil && stat.DataLength == 0 && stat.Cversion == 0 {
						hint = convertToLatch.With(l.Path, strconv.Itoa(n))
					}
					return &cli.Failure{Err: err, Hint: hint}
				}
				if err != nil {
					return err
				}

				return a.IO.Print(render.Silent{Value: l})
			})
		},
	}
}
