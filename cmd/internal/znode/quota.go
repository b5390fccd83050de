package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

func newQuota(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "quota",
		Short: "Limit the znode count and data size of subtrees",
		Long: `Limit the number of znodes and bytes in a subtree.

When a soft limit is exceeded, ZooKeeper logs a warning. ZooKeeper rejects writes that would exceed
a hard limit, but only if the servers run with enforceQuota=true.`,
		GroupID: cli.GroupZnode,
	}, newQuotaGet(a), newQuotaSet(a), newQuotaRm(a))
}
