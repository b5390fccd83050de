package coord

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

func newLockCheck(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check",
		Short: "Check that a script still holds its locks",
		Long: `Check that this script still holds the locks that it acquired with 'lock hold'.

The check only reads a local file, so it is cheap enough to run before every step of a script. After
a successful check, the script has the time set by 'lock hold --grace' to finish its next
step, provided that the session timeout is long enough.

A job started by 'lock run' does not need this check, because zooctl terminates the job if the lock
is lost. Inside such a job, 'lock check' queries ZooKeeper and reports which lock it checked.

Exit codes:
  79  a lock is lost`,
		Example: `  zooctl lock check || exit
  for f in *.csv; do zooctl lock check || exit; ./load "$f"; done`,
		Annotations: spec.Reads(spec.ExitCodes(exit.Lost)),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if a.Shell.Getenv(hold.EnvHold) == "" && len(a.Shell.EnclosingLocks()) > 0 {
				return checkInheritedLocks(a, cmd)
			}

			files, err := scriptLockFiles(a, cmd)
			if err != nil {
				return err
			}
			for _, file := range files {
				if err := hold.Check(file); err != nil {
					return lockLostError(cmd, "", err)
				}
			}

			return nil
		},
	}
}

func lockLostError(cmd *cobra.Command, path string, err error) error {
	return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err, Hint: "this process cannot rely on the lock any longer, and another client may hold it now; " + outcome.DaemonLockHint}
}

// checkInheritedLocks checks that the lock znodes of the zooctl that runs this script still exist.
func checkInheritedLocks(a *cli.App, cmd *cobra.Command) error {
	paths := strings.Split(a.Shell.Getenv(lockenv.PathVariable), "\n")
	innermost := strings.Split(a.Shell.Getenv(lockenv.NodeVariable), "\n")

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	for _, node := range a.Shell.EnclosingLocks() {
		path := ops.Parent(node)
		if i := slices.Index(innermost, node); i >= 0 && i < len(paths) && paths[i] != "" {
			path = paths[i]
		}

		lockApp, err := a.OnLock(ctx, node)
		if err != nil {
			return err
		}
		held, err := lockApp.Sessions.LockHeld(ctx, node)
		if err != nil {
			return err
		}
		if !held {
			return lockLostError(cmd, path, lease.ErrDeleted)
		}

		a.IO.Notice(path + " is held by the zooctl that started this script, which terminates the script if the lock is lost")
	}
	return nil
}
