// Package repl holds the shell, and the commands that only a shell has.
package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "demo", New: newDemo},
	{Name: "shell", New: newShell},
}

// Commands returns the commands of this package.
func Commands(a *cli.App) []*cobra.Command { return Catalog.Build(a) }

// ShellCommands returns the commands that work on what the lines of a shell share.
func ShellCommands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{
		newCd(a), newPwd(a), newHistory(a), newJobs(a), newKill(a), newSource(a), newRepeat(a), newTime(a), newAlias(a), newUse(a), newClear(a), newExit(a),
		newConnect(a), newClose(a), newAddAuth(a), newRedo(a), newGetEphemerals(a), newRemoveWatches(a), newPrintWatches(a),
	}
}

// inForeground makes a command refuse to run as a job, which has a session and a state of its own.
func inForeground(a *cli.App, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if a.Shell.Watches == nil {
			return &cli.Failure{Op: cli.CommandName(cmd), Err: watches.ErrNotHere}
		}
		return run(cmd, args)
	}
	return cmd
}
