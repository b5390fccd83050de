package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newLock(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:        "lock",
		Aliases:    []string{"locks", "mutex"},
		SuggestFor: []string{"flock"},
		Short:      "Run a job on one machine at a time",
		Long: `Run a job on one machine at a time.

Locks are exclusive by default, and are granted in request order. They are compatible with Apache
Curator, kazoo and go-zookeeper locks on the same path.

A lock ends with the command or script that holds it. To acquire a lock in one step of a CI job and
release it in another, use 'semaphore take' and 'semaphore give'.

'lock /PATH -- CMD' is short for 'lock run /PATH -- CMD'.`,
		Example: `  zooctl lock run /locks/nightly -w 10m -- ./nightly.sh
  zooctl lock ls /locks/nightly`,
		GroupID:     cli.GroupRecipe,
		Annotations: spec.Parent(spec.ImpliesRun),
	}, newLockRun(a), newLockHold(a), newLockCheck(a), newLockRelease(a), newLockLs(a), newLockAsk(a), newLockContended(a), newLockBreak(a), newLockDoctor(a))
}
