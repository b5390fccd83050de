package work

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

func newPoolDrain(a *cli.App) *cobra.Command {
	var wait time.Duration

	cmd := &cobra.Command{
		Use:   "drain PATH [WORKER…] [-w TIME]",
		Short: "Tell workers to finish their running tasks and exit",
		Long: `Tell workers to finish their running tasks and exit, for example before a deployment.

zooctl drains the specified workers (by default, all workers) and waits for them to exit. Run 'pool
status' to see the worker names. Tasks that a drained worker has not started are reassigned to other
workers. A worker that is disconnected can miss the request, and then rejoins with a new session.

Exit codes:
  75  the -w timeout expired; the workers continue to drain`,
		Example: `  zooctl pool drain /jobs db1:4711 -w 5m
  zooctl pool drain /jobs -w 5m`,
		Annotations: spec.Writes(spec.Znode, spec.Word.ZeroOrMore(), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			return runPoolOp(a, cmd, path, func(ctx context.Context, conn *ops.Conn) error {
				sessions := a.Sessions.Keep(ctx, true)
				sessions.FailAfterDataLoss = true
				sessions.Borrow(conn)
				defer sessions.Close()

				drainer := pool.Drainer{Path: path, Workers: args[1:]}
				errTimeout := errtext.New(recipes.ErrWaitTimeout, "the workers did not exit in time")
				err := waitThroughOutages(ctx, sessions, wait, errTimeout, func(conn *ops.Conn) error {
					defer waitreason.Show(a.IO.Err, a.IO.Quiet, waitreason.Text("waiting for workers to finish their tasks and leave "+path))()
					return drainer.Drain(spec.WaitOf(cmd).Context(ctx, errTimeout), conn, a.Line.WaitLeft(wait))
				})
				if err != nil {
					return err
				}

				return a.IO.Print(render.Silent{Value: args[1:]})
			})
		},
	}

	spec.WaitVar(cmd, &wait)

	return cmd
}
