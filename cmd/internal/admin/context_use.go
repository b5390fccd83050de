package admin

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

var errNoPrevious = fmt.Errorf("%w: there is no previous context", config.ErrNoContext)

func newContextUse(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "use NAME|-",
		Aliases:    []string{"switch", "select"},
		SuggestFor: []string{"set", "use-context"},
		Short:      "Make a context the default",
		Long: `Set the default ensemble for later commands, including those in scripts.

NAME is a context or a local cluster. Use "-" to return to the previous default. zooctl shells that
are already open do not switch.`,
		Example: `  zooctl context use prod
  zooctl context use -`,
		Annotations:       spec.Local(spec.Word, spec.ExitCodes(exit.BadData, exit.NotFound)),
		ValidArgsFunction: cli.NewCompleter(a).Ensembles,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runContextUse(a, cmd, args)
		},
	}
}

// runContextUse makes a context or local cluster the default ensemble.
func runContextUse(a *cli.App, cmd *cobra.Command, args []string) error {
	choice := config.Choice{Context: args[0]}
	if args[0] == "-" {
		var err error
		if choice, err = a.Shell.Dirs().Previous(); err != nil {
			return err
		}
		if choice.IsZero() {
			return &cli.Failure{Op: cli.CommandName(cmd), Path: "-", Err: errNoPrevious, Hint: "specify a context name instead of -"}
		}
	}

	if choice.Context != "" {
		named, err := a.Sessions.NamedEnsemble(choice.Context)
		if err != nil {
			return contextError(cmd, choice.Context, err)
		}
		choice = config.Choice{Context: named.Context, Cluster: named.Cluster}
	}

	saved := cli.Ensemble{Context: choice.Context, Cluster: choice.Cluster}
	if a.Shell.InShell {
		a.Sessions.UseEnsemble(saved)
	}
	if err := a.Shell.Dirs().Choose(choice); err != nil {
		return err
	}

	if override := target.DefaultOverride(a.Shell.Getenv, a.Shell.InShell, saved); override != "" {
		a.IO.Notice("the default is now " + choice.String() + override)
	} else {
		a.IO.Notice("commands now use " + choice.String())
	}
	return nil
}
