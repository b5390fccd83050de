package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/line/flagwords"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
)

// checkRepeatedFlags finds flags that take one value and were given different ones. It refuses those that select
// what a gated command changes. For the others the last value counts, with a warning: an alias may set a default.
func (a *App) checkRepeatedFlags(cmd *cobra.Command) error {
	if cmd.DisableFlagParsing {
		return nil
	}
	for _, name := range flagwords.Repeated(cmd.Flags(), a.Line.Words) {
		global := cmd.Root().PersistentFlags().Lookup(name) != nil
		if spec.Has(cmd, spec.Gated) && (!global || slices.Contains([]string{"servers", "cluster", "context", "read-only"}, name)) {
			return UsageErrorf(cmd, "--%s is given twice, with different values: give it once", name)
		}
		a.Warn(Label(CommandName(cmd), "") + "--" + name + " is given twice; only the last value counts")
	}
	return nil
}
