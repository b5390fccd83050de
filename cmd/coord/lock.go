package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newLock(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "lock",
		Short: "Let processes on several machines take turns",
		Long: `Run a job on one machine at a time.

Clients get a lock in the order in which they asked. The locks of Apache Curator, kazoo and
go-zookeeper on the same path are excluded too.`,
		Example: `  zooctl lock run /locks/nightly -- ./nightly.sh
  zooctl lock ls /locks/nightly`,
		GroupID:     cli.GroupRecipe,
		Annotations: spec.Parent(spec.Everyday),
	}, newLockRun(a), newLockHold(a), newLockCheck(a), newLockRelease(a), newLockLs(a), newLockAsk(a), newLockContended(a), newLockBreak(a), newLockDoctor(a))
}
