package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

// checkUnknownEnsembles warns about NAME:/PATH and HOST:PORT/PATH arguments that are being treated as
// relative paths although their first component does not exist. A command that tolerates missing znodes would
// otherwise hide the mistake.
func (a *App) checkUnknownEnsembles(cmd *cobra.Command) error {
	declared := spec.Of(cmd)
	if declared.Access != spec.AccessRead {
		return nil
	}
	for i, arg := range ownArguments(cmd) {
		prefix, _, found := argument.CutEnsemble(arg)
		if !found || !declared.KindAt(i).IsZnode() || strings.Contains(prefix, "*") || !a.isMissing(cmd, a.Path(prefix)) {
			continue
		}
		reason := "there is no context (saved connection) for the prefix '" + prefix + "', so zooctl treats the whole argument as the znode " + a.Path(arg)
		if gone, _ := cmd.Flags().GetBool("gone"); gone { // false also if the command lacks the flag
			return UsageErrorf(cmd, "%s; correct the context name, or specify the absolute path if you want --gone to wait for that znode", reason)
		}
		a.Warn(Label(CommandName(cmd), "") + reason + ", which does not exist")
	}
	return nil
}

// isMissing reports whether the servers confirm that path does not exist.
func (a *App) isMissing(cmd *cobra.Command, path string) bool {
	ctx, cancel := a.WithTimeout(cmd.Context())
	defer cancel()
	conn, err := a.Conn(ctx)
	if err != nil {
		return false // the command itself will report the error or wait for the servers
	}
	_, exists, err := conn.Exists(ctx, path)
	return err == nil && !exists
}
