package coord

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
)

// contention is the JSON output of 'lock contended'.
type contention struct {
	Waiting int  `json:"waiting"`
	Asked   bool `json:"asked"` // a client has requested the lock's release with 'lock ask'
}

func newLockContended(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "contended",
		Short: "Check whether other clients want the lock",
		Long: `Check, from a long job started by 'lock run', whether another client wants the lock.

Terminal and JSON output also show the number of waiting clients. The environment variable
ZOOCTL_LOCK_NODE identifies the lock.

Exit codes:
  0   another client is waiting or has run 'lock ask'
  1   no other client wants the lock
  79  the lock was lost`,
		Example: `  for f in *.csv; do ./load "$f"; if zooctl lock contended; then break; fi; done
  zooctl lock contended || echo "nobody is waiting"`,
		Annotations: spec.Reads(spec.ExitCodes(exit.No)),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runLockContended(a, cmd)
		},
	}
}

// runLockContended reports whether another client wants a lock that the calling job holds.
func runLockContended(a *cli.App, cmd *cobra.Command) error {
	nodes := a.Shell.Getenv(lockenv.NodeVariable)
	if nodes == "" {
		return cli.UsageErrorf(cmd, "%s is not set: run this command from a job that holds a lock", lockenv.NodeVariable)
	}

	// One command acquired all these locks, so the first identifies the ensemble.
	first, _, _ := strings.Cut(nodes, "\n")
	lockApp, err := a.OnLock(cmd.Context(), first)
	if err != nil {
		return err
	}

	return lockApp.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		var all contention
		for node := range strings.SplitSeq(nodes, "\n") {
			waiting, asked, err := recipes.Contended(ctx, conn, node)
			if errors.Is(err, lease.ErrDeleted) {
				err = fmt.Errorf("this job no longer holds the lock: %w", err)
			}
			if err != nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Path: ops.Parent(node), Err: err}
			}
			all.Waiting, all.Asked = max(all.Waiting, waiting), all.Asked || asked
		}

		var answer render.View = render.Silent{Value: all}
		if a.IO.Terminal {
			answer = render.Text{Text: fmt.Sprintf("%d waiting", all.Waiting), Value: all}
		}
		if err := a.IO.Print(answer); err != nil {
			return err
		}

		if all.Waiting == 0 && !all.Asked {
			return cli.Reported(exit.No)
		}
		return nil
	})
}
