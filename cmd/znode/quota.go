package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func newQuota(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "quota",
		Short: "Limit the number of znodes and the bytes of subtrees",
		Long: `Limit the number of znodes and bytes in a subtree.

Beyond a soft limit the servers log a warning. Beyond a hard limit they refuse writes, if they run
with enforceQuota=true.`,
		GroupID: cli.GroupZnode,
	}, newQuotaGet(a), newQuotaSet(a), newQuotaRm(a))
}
