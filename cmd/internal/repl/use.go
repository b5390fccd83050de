package repl

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const (
	openShell     hints.Hint = "run `zooctl shell` in another terminal to open a shell that can switch ensembles"
	listEnsembles hints.Hint = "run `context ls` to list the saved connections, or `cluster ls` to list the local clusters"
)

func newUse(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "use NAME|HOST:PORT|-",
		Short: "Switch to another context, local cluster or server",
		Long: `Switch this shell to a context, local cluster or connection string, and change to the root
znode.

'use -' returns to the previous ensemble. Only this shell is affected. To change the default for
other shells and commands, run 'context use'.

If you specify the server addresses of a context that you used earlier in the shell, the
context's credentials and its read-only or protected setting still apply.`,
		Example: `  use prod
  use zk1:2181/app`,
		GroupID:           cli.GroupShell,
		Annotations:       spec.Local(spec.Word, spec.ShellOnly, spec.ExitCodes(exit.BadData, exit.NotFound)),
		ValidArgsFunction: cli.NewCompleter(a).Ensembles,
		RunE: func(cmd *cobra.Command, args []string) error {
			named, err := ensembleToUse(a, cmd, args[0], strings.Contains(args[0], ":"))
			if err == nil {
				switchTo(a, named)
			}
			return err
		},
	}
}

func switchTo(a *cli.App, e cli.Ensemble) {
	a.Shell.PreviousEnsemble = a.Shell.Ensemble
	a.Sessions.UseEnsemble(e)
	a.Shell.Dir, a.Shell.PreviousDir = "/", ""
}

// ensembleToUse resolves name as "-" (the previous ensemble), a context or a local cluster. If mayBeServers
// is set, it falls back to parsing name as a connection string.
func ensembleToUse(a *cli.App, cmd *cobra.Command, name string, mayBeServers bool) (none cli.Ensemble, _ error) {
	switch {
	case a.Shell.Demo != nil:
		return none, &cli.UsageError{Reason: "a demo shell cannot switch to another ensemble", Hint: openShell.With()}
	case name == "-" && a.Shell.PreviousEnsemble.Count() == 0:
		return none, cli.UsageErrorf(cmd, "no previous ensemble")
	case name == "-":
		return a.Shell.PreviousEnsemble, nil
	}

	named, err := a.Sessions.NamedEnsemble(name)
	switch {
	case err == nil:
		return named, nil
	case !mayBeServers:
		return none, &cli.Failure{Op: cli.CommandName(cmd), Path: name, Err: err, Hint: listEnsembles.With()}
	}

	if _, _, err := ops.ParseServers(name); err != nil { // do not echo the argument, which may contain a password
		return none, cli.UsageErrorf(cmd, "%v", err)
	}
	return cli.Ensemble{Servers: name}, nil
}
