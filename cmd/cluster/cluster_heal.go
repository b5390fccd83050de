package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterHeal(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "heal [NAME]",
		Short: "End every fault of an ensemble",
		Long: `Heal makes every link between the servers of an ensemble work again and lets
paused servers continue. Stopped servers stay down. It returns when a write has
been committed and read on all running servers or, if they have no quorum, when
they answer.`,
		Example: `  zooctl cluster heal
  zooctl cluster heal dev -o json`,
		Annotations:       spec.LocalCluster(spec.Word.Optional()),
		ValidArgsFunction: a.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			return onChosenCluster(a, cmd, args, func(ctx context.Context, c *localcluster.Cluster, _ string) error {
				status, err := c.Heal(ctx)
				if err != nil {
					return err
				}
				return a.Print(nodes(status))
			})
		},
	}
}
