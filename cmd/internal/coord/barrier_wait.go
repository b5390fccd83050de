package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

const showArrivals hints.Hint = "run `zooctl status {path}` to see which processes are waiting there"

func newBarrierWait(a *cli.App) *cobra.Command {
	return waiterCommand(a, &cobra.Command{
		Use:   "wait PATH [-w TIME]",
		Short: "Wait until a barrier is open",
		Long: `Wait until a barrier is open, for example until maintenance is over. A path that does not exist
counts as an open barrier.

zooctl keeps waiting through outages and session expiry. It also stops waiting if the barrier was
opened and then closed again. To wait until N processes have arrived, use 'barrier enter'.

If zooctl detects that the servers have lost data, as after a restore, it exits with code 79.`,
		Example: `  zooctl barrier wait /maintenance -w 10m && ./start.sh
  zooctl barrier wait /maintenance -w 0 || echo "maintenance is in progress"`,
		Annotations: spec.Reads(spec.Znode),
	}, "the barrier is still closed", func(w *barrier.Waiter, ctx context.Context, conn *ops.Conn, try bool) error {
		notice := func(line string) { a.IO.ErrorNotice(line + "; " + a.IO.Addressed(showArrivals.With(w.Path))) }
		hide := waitreason.Show(a.IO.Err, a.IO.Quiet, waitreason.Closed(conn, w.Path))
		err := w.PassGate(ctx, conn, try, notice)
		hide()

		// A mistyped chroot makes every barrier look open. Warn only on a terminal: the chroot may just be new,
		// and a healthy script should stay silent.
		if err == nil && a.IO.Terminal && isChrootMissing(ctx, conn) {
			a.IO.Notice("barrier wait: the chroot " + conn.Absolute("/") + " does not exist, so every barrier is open; check the connection string")
		}
		return err
	})
}

func isChrootMissing(ctx context.Context, conn *ops.Conn) bool {
	if conn.Absolute("/") == "/" {
		return false
	}
	_, exists, err := conn.Exists(ctx, "/")
	return err == nil && !exists
}

// waiterCommand sets up cmd to wait for a barrier or latch by calling pass.
func waiterCommand(a *cli.App, cmd *cobra.Command, timeoutText string, pass func(*barrier.Waiter, context.Context, *ops.Conn, bool) error) *cobra.Command {
	var w cli.WaitFlag
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		waiter := barrier.Waiter{Path: a.Shell.Path(args[0])}
		return a.Sessions.Await(cmd, w, waiter.Path, timeoutText, func(ctx context.Context, conn *ops.Conn, try bool) error {
			return pass(&waiter, ctx, conn, try)
		})
	}
	w.Flag(cmd)
	return cmd
}
