package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

func newGroup(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:        "group",
		SuggestFor: []string{"service", "services", "discovery"},
		Short:      "Track which instances of a service are running",
		Long: `Keep a list of the running instances of a service.

A process stays in the group while it is running and healthy. Groups are compatible with Curator's
GroupMember. A group does not provide mutual exclusion. To run one process at a time, use 'zooctl
lock'.`,
		Example: `  zooctl group join /services/web web1 --data 10.0.0.7:8080 -- ./server
  zooctl group ls -l /services/web`,
		GroupID: cli.GroupRecipe,
	}, newGroupJoin(a), newGroupLs(a), newGroupWatch(a), newGroupWait(a))
}
