package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newLatchWait(a *cli.App) *cobra.Command {
	return waiterCommand(a, &cobra.Command{
		Use:     "wait PATH [-w TIME]",
		Aliases: []string{"await"},
		Short:   "Wait until a latch is open",
		Long: `Wait until a countdown latch has received the required number of hits.

You can start waiting before the latch exists. zooctl keeps waiting through outages and session
expiry.

Exit codes:
  66  the latch was deleted before zooctl saw it open`,
		Example: `  zooctl latch wait /loaded && ./serve.sh
  zooctl latch wait /loaded -w 10m`,
		Annotations: spec.MayWrite(spec.Znode),
	}, "the latch has not opened", (*barrier.Waiter).PassLatch)
}
