package work

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

func newPoolDrain(a *cli.App) *cobra.Command {
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "drain PATH [WORKER…] [-w TIME]",
		Short: "Let workers finish their tasks, and end",
		Long: `Drain tells workers of the pool at PATH to take no more tasks, and to end when their running tasks
have ended: the named workers ('pool status' shows the names), or all. Other workers get the tasks
that they have not started. Drain returns when the workers have ended. With -w it waits that long
and then exits with 75; the workers still drain then.`,
		Example: `  zooctl pool drain /jobs db1:4711
  zooctl pool drain /jobs -w 5m`,
		Annotations: spec.Writes(spec.Znode, spec.Word.ZeroOrMore(), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			return onPool(a, cmd, path, func(ctx context.Context, conn *ops.Conn) error {
				s := waitingSession{app: a, conn: conn}
				defer s.close()
				drainer := pool.Drainer{Path: path, Workers: args[1:]}
				errTimeout := errtext.New(recipes.ErrWaitTimeout, "the workers have not ended in time")
				err := s.retryAcrossSessions(ctx, wait, errTimeout, func() error {
					return drainer.Drain(spec.WaitOf(cmd).Context(ctx, errTimeout), s.conn, a.WaitLeft(wait))
				})
				if err != nil {
					return err
				}
				return a.Print(render.Silent{Value: args[1:]})
			})
		},
	}
	spec.WaitVar(cmd, &wait)
	return cmd
}
