package coord

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// contention is the JSON of lock contended.
type contention struct {
	Waiting int  `json:"waiting"`
	Asked   bool `json:"asked"`
}

func newLockContended(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "contended",
		Short: "Tell by the exit status whether other clients want the lock",
		Long: `Contended is for scripts under 'lock run': at a point where it can stop, a long job checks
whether other clients want the lock. The exit status is 0 if a client waits for the lock, or
has asked for it by 'lock ask', 1 if none does, and 79 if the lock is lost. It prints the
number of waiters on a terminal and as JSON. ZOOCTL_LOCK_NODE names the znode of the lock.`,
		Example: `  zooctl lock run /locks/reindex -- bash -c 'for f in *; do index "$f"; if zooctl lock contended; then exit 75; fi; done'
  zooctl lock contended -o json`,
		Annotations: spec.Reads(spec.Exits(exit.No)),
		RunE: func(cmd *cobra.Command, _ []string) error {
			nodes := a.Shell.Getenv(recipes.EnvLockNode)
			if nodes == "" {
				return cli.UsageErrorf(cmd, "%s is not set: this process does not run under a lock", recipes.EnvLockNode)
			}
			first, _, _ := strings.Cut(nodes, "\n") // one command has taken them, on one ensemble
			on, err := a.OnLock(cmd.Context(), first)
			if err != nil {
				return err
			}
			return on.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				var all contention
				for node := range strings.SplitSeq(nodes, "\n") {
					waiting, asked, err := recipes.Contended(ctx, conn, node)
					if err != nil {
						return &cli.Failure{Op: cli.CommandName(cmd), Path: ops.Parent(node), Err: err}
					}
					all.Waiting, all.Asked = max(all.Waiting, waiting), all.Asked || asked
				}
				var answer render.View = render.Silent{Value: all}
				if a.Terminal {
					answer = render.Text{Text: fmt.Sprintf("%d waiting", all.Waiting), Value: all}
				}
				if err := a.Print(answer); err != nil {
					return err
				}
				if all.Waiting == 0 && !all.Asked {
					return cli.Reported(exit.No)
				}
				return nil
			})
		},
	}
}
