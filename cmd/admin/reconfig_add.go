package admin

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops/members"
)

func newReconfigAdd(a *cli.App) *cobra.Command {
	var flags reconfigFlags
	cmd := &cobra.Command{
		Use:   "add SERVER…",
		Short: "Add servers to the ensemble, or change them",
		Long: `Add makes servers members of the ensemble. A SERVER is written as in zoo.cfg:
server.ID=HOST:PORT:ELECTION-PORT[:observer];CLIENT-PORT. One with the ID of a member replaces it. Start
the new server first: it joins when it is added. Quote the semicolon in a shell.`,
		Example: `  zooctl reconfig add 'server.4=zk4:2888:3888;2181'
  zooctl reconfig add 'server.5=zk5:2888:3888:observer;2181'`,
		Annotations: spec.Writes(spec.Word.OneOrMore()),
		RunE: func(cmd *cobra.Command, args []string) error {
			var change members.Change
			for _, arg := range args {
				if err := change.Add(arg); err != nil {
					return cli.UsageErrorf(cmd, "%v", err)
				}
			}
			return reconfigure(a, cmd, &change, flags)
		},
	}
	flags.add(cmd)
	return cmd
}
