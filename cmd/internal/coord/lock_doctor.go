package coord

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// finding is a row in the output of 'lock doctor'.
type finding struct {
	Bad  bool   `json:"bad"` // a problem rather than a note
	Path string `json:"path"`
	What string `json:"what"`           // description
	Cure string `json:"cure,omitempty"` // suggested fix
}

func newLockDoctor(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "doctor PATH",
		Short: "Diagnose problems with a lock",
		Long: `Diagnose current and potential problems with a lock, and suggest fixes.

This command makes no changes. It looks for:

  - persistent znodes that block the lock forever
  - znodes that cause errors in Curator or go-zookeeper
  - clients that do not recognize each other's locks
  - sequence numbers that are about to overflow
  - a session timeout that is too short

Exit codes:
  1   a problem was found (informational notes do not count)`,
		Example: `  zooctl lock doctor /locks/nightly
  zooctl lock doctor /locks/nightly --session-timeout 4s -o json`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.No), spec.IfEmpty("no problem found")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				found, err := recipes.Examine(ctx, conn, a.Shell.Path(args[0]))
				if err != nil {
					return err
				}
				why, err := checkSessionTimeout(ctx, a)
				if err != nil {
					return err
				}

				rows := make([]finding, 0, len(found)+1)
				for _, f := range found {
					f.Cure = a.IO.Addressed(f.Cure)
					rows = append(rows, finding(f))
				}
				if why != "" {
					rows = append(rows, finding{true, a.Shell.Path(args[0]), why, "--session-timeout asks for a longer one"})
				}

				if err := a.IO.Print(findingsView(rows)); err != nil {
					return err
				}
				if slices.ContainsFunc(rows, func(f finding) bool { return f.Bad }) {
					return cli.Reported(exit.No)
				}
				return nil
			})
		},
	}
}

// checkSessionTimeout returns a warning if the session timeout is shorter than five times the servers'
// tickTime. By default, a server needs that long to notice that it has lost the quorum. The function
// estimates tickTime by requesting a tiny session timeout, which servers raise to two ticks by default.
func checkSessionTimeout(ctx context.Context, a *cli.App) (string, error) {
	var wanted, tick time.Duration
	err := a.Sessions.DoApart(ctx, func(c *ops.Config) {
		wanted, c.SessionTimeout = cmp.Or(c.SessionTimeout, ops.DefaultSessionTimeout), time.Millisecond
	}, func(_ context.Context, conn *ops.Conn) error {
		tick = conn.SessionTimeout() / 2
		return nil
	})
	if err != nil || wanted >= 5*tick {
		return "", err
	}
	return fmt.Sprintf("a session timeout of %v is short for servers with a tick of %v: a server may lose the others unnoticed for %v, and the command is ended meanwhile", wanted, tick, 5*tick), nil
}

func findingsView(rows []finding) render.View {
	return render.Table[finding]{
		Rows: render.Rows(rows),
		Columns: []render.Column[finding]{
			{
				Name: "state",
				Cell: func(f finding) any {
					if f.Bad {
						return render.State{Word: "bad", Bad: true}
					}
					return "note"
				},
			},
			{Name: "path", Cell: func(f finding) any { return render.Path(f.Path) }},
			{Name: "what", Cell: func(f finding) any { return f.What }},
			{Name: "cure", Cell: func(f finding) any { return f.Cure }},
		},
	}
}
