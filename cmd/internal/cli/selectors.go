package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/zk/selector"
)

// Selectors returns the tally that counts matches of the command's patterns, mappings and identities, and
// stores it in cmd's context. Selectors that matched nothing are reported before the mutation pipeline
// writes, and when the command finishes.
func (a *App) Selectors(cmd *cobra.Command) *selector.Tally {
	if a.Line.selectors == nil {
		a.Line.selectors = selector.New(a.Notice)
		a.Line.selectors.Unattended = !a.Terminal && !a.CanPrompt() && !a.atPrompt()
		cmd.SetContext(selector.With(cmd.Context(), a.Line.selectors))
	}
	return a.Line.selectors
}

// reportUnmatched reports selectors that matched nothing. It is silent after an error, because the command
// may have stopped before reaching a match.
func (a *App) reportUnmatched(err error) {
	if status, _ := errors.AsType[Reported](err); err == nil || status == exit.No {
		a.Line.selectors.NameMisses()
	}
}
