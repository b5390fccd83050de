// Package repl implements the shell and demo commands ([Catalog]) and the shell built-ins such as cd and jobs
// ([ShellCommands]). The line editor is in package shell.
package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "demo", New: newDemo},
	{Name: "shell", New: newShell},
}

// ShellCommands returns the built-in commands that are available only in the shell.
func ShellCommands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{
		newCd(a), newPwd(a), newHistory(a), newJobs(a), newKill(a), newSource(a), newRepeat(a), newTime(a), newAlias(a), newUse(a), newClear(a), newExit(a),
		newConnect(a), newClose(a), newAddAuth(a), newRedo(a), newGetEphemerals(a), newRemoveWatches(a), newPrintWatches(a),
	}
}

// foregroundOnly makes cmd fail when run as a background job, since a job does not share the shell's session
// and state.
func foregroundOnly(a *cli.App, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if a.Shell.Watches == nil {
			return &cli.Failure{Op: cli.CommandName(cmd), Err: watches.ErrInBackground}
		}
		return run(cmd, args)
	}
	return cmd
}
