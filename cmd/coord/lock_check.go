package coord

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/hold"
	"github.com/zooctl/zooctl/recipes/lease"
)

func newLockCheck(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check",
		Short: "Tell a script whether it still holds its locks",
		Long: `Check exits with 0 as long as the script holds every lock that it has taken with 'lock
hold', and with 79 once one is lost. It reads a file on this machine and asks no server, so
a script can afford it before every step. A lock counts as lost early enough for a step that
takes up to the --grace of 'lock hold'.

A command under 'lock run' need not check: it is ended if the lock is lost. There, check
names the lock, and asks the servers whether it is held.`,
		Example: `  zooctl lock check || exit
  while zooctl lock check; do ./next-step || break; done`,
		Annotations: spec.Reads(spec.Exits(exit.Lost)),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if a.Shell.Getenv(hold.EnvHold) == "" && len(a.EnclosingLocks()) > 0 {
				return checkOuterLocks(a, cmd)
			}
			files, err := scriptLocks(a, cmd)
			if err != nil {
				return err
			}
			for _, file := range files {
				if err := hold.Check(file); err != nil {
					return lockLost(cmd, "", err)
				}
			}
			return nil
		},
	}
}

func lockLost(cmd *cobra.Command, path string, err error) error {
	return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err, Hint: "another client may hold it now"}
}

// checkOuterLocks asks the servers for the znodes of the locks that another zooctl holds for the
// script.
func checkOuterLocks(a *cli.App, cmd *cobra.Command) error {
	paths := strings.Split(a.Shell.Getenv(recipes.EnvLockPath), "\n")
	innermost := strings.Split(a.Shell.Getenv(recipes.EnvLockNode), "\n")
	ctx, cancel := a.WithTimeout(cmd.Context())
	defer cancel()
	for _, node := range a.EnclosingLocks() {
		path := ops.Parent(node)
		if i := slices.Index(innermost, node); i >= 0 && i < len(paths) && paths[i] != "" {
			path = paths[i]
		}
		on, err := a.OnLock(ctx, node)
		if err != nil {
			return err
		}
		held, err := on.LockHeld(ctx, node)
		if err != nil {
			return err
		}
		if !held {
			return lockLost(cmd, path, lease.ErrDeleted)
		}
		a.Notice(path + " is held by the zooctl that started this script, and ends it if the lock is lost")
	}
	return nil
}
