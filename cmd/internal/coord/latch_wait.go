package coord

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newLatchWait(a *cli.App) *cobra.Command {
	return waiterCommand(a, &cobra.Command{
		Use:     "wait PATH [-w TIME]",
		Aliases: []string{"await"},
		Short:   "Wait until a latch is open",
		Long: `Wait until a countdown latch has received the required number of hits.

You can start waiting before the latch exists. zooctl keeps waiting through outages and session
expiry.

Exit codes:
  66  the latch was deleted before zooctl saw it open`,
		Example: `  zooctl latch wait /loaded -w 10m && ./serve.sh
  zooctl latch wait /loaded -w 0 || echo "still loading"`,
		Annotations: spec.MayWrite(spec.Znode),
	}, "the latch has not opened", func(w *barrier.Waiter, ctx context.Context, conn *ops.Conn, try bool) error {
		hide := waitreason.Show(a.IO.Err, a.IO.Quiet, waitreason.Hits(conn, w.Path))
		err := w.PassLatch(ctx, conn, try)
		hide()
		if a.IO.CanPrompt && isTimeout(ctx, err) && conn.Connected() && isMissing(ctx, conn, w.Path) {
			a.IO.Notice("the latch " + w.Path + " does not exist")
		}
		return err
	})
}

// isMissing reports whether path is known not to exist. It allows a short time for the check, even after ctx has expired.
func isMissing(ctx context.Context, conn *ops.Conn, path string) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	_, exists, err := conn.Exists(ctx, path)
	return err == nil && !exists
}
