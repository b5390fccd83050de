package admin

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
)

func newContext(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:        "context",
		Aliases:    []string{"ctx"},
		SuggestFor: []string{"contexts", "profile"},
		Short:      "Store connection settings under a name",
		Long: `Manage contexts. A context stores an ensemble's connection string and authentication
settings under a name.

Pass --context NAME to use a context for one command. Run 'context use NAME' to make it the default
for all later commands, including those in scripts.`,
		Example: `  zooctl context add prod -z zk1,zk2,zk3/app --auth digest:@~/.zk
  zooctl context use prod`,
		GroupID:     cli.GroupMore,
		Annotations: spec.Parent(spec.HelpTopic("contexts")),
	}, newContextAdd(a), newContextLs(a), newContextShow(a), newContextUse(a), newContextRm(a), newContextCheck(a))
}

// contextError adds the command and the context name to err. It returns nil if err is nil.
func contextError(cmd *cobra.Command, name string, err error) error {
	if err == nil {
		return nil
	}
	return &cli.Failure{Op: cli.CommandName(cmd), Path: name, Err: err}
}

// currentContextName returns the name of the context in use, or "".
func currentContextName(a *cli.App) (string, error) {
	// An explicitly selected ensemble overrides the choice stored by 'context use', but one that only comes
	// from ZOOCTL_SERVERS does not.
	inherited := cli.Ensemble{Servers: a.Shell.Getenv("ZOOCTL_SERVERS")}
	if a.Shell.Ensemble.Count() > 0 && a.Shell.Ensemble != inherited {
		return a.Shell.Ensemble.Context, nil
	}
	chosen, err := a.Shell.Dirs().Current()
	return chosen.Context, err
}

// reportOverride prints a notice if an environment variable overrides the current context, which is name.
func reportOverride(a *cli.App, name string) {
	if override := target.DefaultOverride(a.Shell.Getenv, a.Shell.InShell, cli.Ensemble{Context: name}); override != "" {
		a.IO.Notice("the default is context " + name + override)
	}
}

// formatServers formats a context's servers and chroot as a connection string for --servers.
func formatServers(c config.Context) string { return strings.Join(c.Servers, ",") + c.Chroot }
