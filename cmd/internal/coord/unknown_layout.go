package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const showUnknownLayout hints.Hint = "run `zooctl tree --values {path}` to see them"

// maxLayoutChildren limits how many children noticeUnknownLayout examines.
const maxLayoutChildren = 1000

// noticeUnknownLayout tells a user at a terminal if path or one of its children is an ephemeral znode that is not
// in a wait queue, and reports whether it did. Systems such as HBase elect their leaders with such znodes, so
// "no leader" would be wrong. Read errors are ignored, because the notice must not change the exit code.
func noticeUnknownLayout(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn, path string) bool {
	if !a.IO.Terminal || display.IsStructured(a.IO.Output) {
		return false
	}

	sample := func(_ string, names []string) []string { return names[:min(len(names), maxLayoutChildren)] }
	for v, err := range conn.ScanSome(ctx, path, ops.ScanOptions{Stat: true, Depth: 1}, sample) {
		if err != nil || v.Stat.EphemeralOwner == 0 {
			continue
		}
		if _, _, justJoined := recipelayout.SplitLockName(ops.Base(v.Path)); v.Depth == 0 || !justJoined {
			found := "found ephemeral znodes, such as " + render.Escape(v.Path) + ", in a layout that this command does not recognize; "
			a.IO.Notice(cli.Label(cli.CommandName(cmd), path) + found + a.IO.Addressed(showUnknownLayout.With(path)))
			return true
		}
	}
	return false
}
