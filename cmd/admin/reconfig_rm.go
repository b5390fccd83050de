package admin

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func newReconfigRm(a *cli.App) *cobra.Command {
	var c memberChange
	cmd := &cobra.Command{
		Use:   "rm ID…",
		Short: "Remove servers from the ensemble",
		Long: `Rm removes the servers with these numbers from the ensemble; 'config' shows them. A server that
was removed goes on without a vote until it is stopped.`,
		Example: `  zooctl config
  zooctl reconfig rm 4`,
		Annotations:       cli.Writes(),
		Args:              cli.AtLeast(1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, arg := range args {
				id, err := strconv.ParseInt(arg, 10, 64)
				if err != nil || id < 0 {
					return cli.Misused(cmd, "%s is not a server id", arg)
				}
				c.leaving = append(c.leaving, id)
			}
			return reconfigure(a, cmd, c, "", strings.Join(args, ","))
		},
	}
	cmd.Flags().BoolVar(&c.force, "force", false, forceUsage)
	return cmd
}
