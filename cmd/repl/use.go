package repl

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/advice"
	"github.com/zooctl/zooctl/ops"
)

const (
	openShell     advice.Hint = "in another terminal, `zooctl shell` opens one that can change it"
	listEnsembles advice.Hint = "`context ls` lists the contexts, `cluster ls` the local clusters"
)

func newUse(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "use NAME|HOST:PORT|-",
		Short: "Switch to another context, local cluster or server",
		Long: `Switch this shell to a context, a local cluster or servers, at their root.

"-" goes back. Other shells and commands are not affected; 'context use' chooses for them.`,
		Example: `  use prod
  use zk1:2181/app`,
		GroupID:           cli.GroupShell,
		Annotations:       spec.Local(spec.Word, spec.ShellOnly, spec.Exits(exit.BadData, exit.NotFound)),
		ValidArgsFunction: a.CompleteEnsembles,
		RunE: func(cmd *cobra.Command, args []string) error {
			if a.Shell.Demo != nil {
				return cli.UsageErrorf(cmd, "this shell ends with its ensemble: %s", openShell.With())
			}
			named, err := ensembleToUse(a, args[0])
			if bad, ok := errors.AsType[*cli.UsageError](err); ok { // without the argument, which may have a password
				return cli.UsageErrorf(cmd, "%s", bad.Reason)
			}
			if err != nil {
				return &cli.Failure{Op: "use", Path: args[0], Err: err, Hint: listEnsembles.With()}
			}
			a.Shell.PreviousEnsemble = a.Shell.Ensemble
			a.UseEnsemble(named)
			a.Shell.Dir, a.Shell.PreviousDir = "/", ""
			return nil
		},
	}
}

func ensembleToUse(a *cli.App, name string) (cli.Ensemble, error) {
	if name == "-" {
		if a.Shell.PreviousEnsemble.Count() == 0 {
			return cli.Ensemble{}, &cli.UsageError{Reason: "this shell has used no other ensemble"}
		}
		return a.Shell.PreviousEnsemble, nil
	}
	named, err := a.NamedEnsemble(name)
	if err == nil || !strings.Contains(name, ":") {
		return named, err
	}
	if _, _, err := ops.ParseServers(name); err != nil {
		return cli.Ensemble{}, &cli.UsageError{Reason: err.Error()}
	}
	return cli.Ensemble{Servers: name}, nil
}
