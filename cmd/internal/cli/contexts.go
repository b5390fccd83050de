package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/ops"
)

// ContextOfFlags builds a stored context from cmd's flags. File names are made absolute, since the context
// may be used from other directories.
func (a *App) ContextOfFlags(cmd *cobra.Command) (config.Context, error) {
	flags := cmd.Flags()
	if !flags.Changed("servers") {
		return config.Context{}, UsageErrorf(cmd, "--servers is required")
	}
	servers, chroot, err := ops.ParseServers(a.Line.Ensemble.Servers)
	if err != nil {
		return config.Context{}, UsageErrorf(cmd, "--servers %s: %v", target.RedactServers(a.Line.Ensemble.Servers), err)
	}

	c := config.Context{Servers: servers, Chroot: chroot, ReadOnly: flags.Changed("read-only") && a.readOnly}
	if flags.Changed("session-timeout") {
		c.SessionTimeout = config.Duration(a.sessionTimeout)
	}
	if flags.Changed("connect-timeout") {
		c.ConnectTimeout = config.Duration(a.connectTimeout)
	}

	err = explicitConnectionFlags(flags).StoreIn(&c)
	return c, err
}

// CompleteContexts completes the names of stored contexts.
func (a *App) CompleteContexts(_ *cobra.Command, _ []string, word string) ([]string, cobra.ShellCompDirective) {
	names, all, err := a.Dirs().Contexts()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	var found []string
	for _, name := range names {
		if strings.HasPrefix(name, word) {
			found = append(found, name+"\t"+strings.Join(all[name].Servers, ",")+all[name].Chroot)
		}
	}
	return found, cobra.ShellCompDirectiveNoFileComp
}

// CompleteEnsembles completes the names of stored contexts and local clusters.
func (a *App) CompleteEnsembles(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
	contexts, directive := a.CompleteContexts(cmd, args, word)
	clusters, _ := a.CompleteClusters(cmd, args, word)
	return append(contexts, clusters...), directive
}
