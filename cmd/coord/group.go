package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func newGroup(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:        "group",
		SuggestFor: []string{"service", "services", "discovery"},
		Short:      "Keep lists of running processes",
		Long: `Keep a list of the running instances of a service.

A process is a member while it lives and is healthy. Curator's GroupMember uses the same znodes. A
group is no lock: for one process at a time, use 'zooctl lock'.`,
		Example: `  zooctl group join /services/web web1 --data 10.0.0.7:8080 -- ./server
  zooctl group ls -l /services/web`,
		GroupID: cli.GroupRecipe,
	}, newGroupJoin(a), newGroupLs(a), newGroupWatch(a), newGroupWait(a))
}
