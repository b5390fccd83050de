package znode

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
)

// existsResult is the JSON and YAML output of exists.
type existsResult struct {
	Path   string `json:"path"`
	Exists bool   `json:"exists"`
}

func newExists(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "exists PATH…",
		Short: "Check whether znodes exist",
		Long: `Check whether znodes exist, and report the result in the exit code.

On a terminal, zooctl also prints the result. JSON output contains a result for each path.

Exit codes:
  1   at least one of the znodes does not exist`,
		Example: `  zooctl exists /app/ready && ./start.sh
  zooctl exists /app/config /app/ready -o json`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.OneOrMore(), spec.ExitCodes(exit.No)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var all []existsResult
				missing := false
				for result, err := range statEach(lastReadContext(ctx, a, paths), conn, "exists", paths) {
					if err != nil && !errors.Is(err, ops.ErrNoNode) {
						return err
					}
					all = append(all, existsResult{result.Path, err == nil})
					missing = missing || err != nil
				}

				if err := a.IO.Print(existsView(a, all)); err != nil {
					return err
				}
				if missing {
					return cli.Reported(exit.No)
				}
				return nil
			})
		},
	}

	addSyncFlag(cmd)

	return cmd
}

func existsView(a *cli.App, all []existsResult) render.View {
	if !a.IO.Terminal && display.IsText(a.IO.Output) {
		return render.Silent{}
	}
	return render.Table[existsResult]{
		Rows: render.Rows(all),
		Columns: []render.Column[existsResult]{
			{Name: "path", Cell: func(p existsResult) any { return render.Path(p.Path) }},
			{Name: "exists", Cell: func(p existsResult) any { return yesOrNo(p.Exists) }},
		},
	}
}

func yesOrNo(yes bool) render.State {
	if yes {
		return render.State{Word: "yes", Good: true}
	}
	return render.State{Word: "no", Bad: true}
}
