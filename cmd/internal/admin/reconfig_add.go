package admin

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/ops/members"
)

func newReconfigAdd(a *cli.App) *cobra.Command {
	return reconfigCommand(a, &cobra.Command{
		Use:   "add SERVER…",
		Short: "Add servers to the ensemble, or change them",
		Long: `Add servers to a running ensemble, or replace existing members that have the same IDs.

Start the new server first. SERVER uses the zoo.cfg syntax, and must be quoted because it contains a
semicolon:

  server.ID=HOST:PORT:ELECTION-PORT[:observer];CLIENT-PORT

ZooKeeper 3.10 also accepts ;CLIENT-PORT;TLS-PORT, and closes a port that the line omits.`,
		Example: `  zooctl reconfig add 'server.4=zk4:2888:3888;2181'
  zooctl reconfig add 'server.5=zk5:2888:3888:observer;2181'`,
		Annotations: spec.Writes(spec.Word.OneOrMore()),
	}, (*members.Change).Add)
}
