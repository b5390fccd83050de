package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/zk/selector"
)

// Selectors returns the tally for the patterns, maps and identities of the line, and puts it into the context of cmd.
// The gate names those without a hit before it writes, and the line at its end.
func (a *App) Selectors(cmd *cobra.Command) *selector.Tally {
	if a.Line.selectors == nil {
		a.Line.selectors = selector.New(a.Notice)
		cmd.SetContext(selector.With(cmd.Context(), a.Line.selectors))
	}
	return a.Line.selectors
}

// nameUnmatched is silent after a failure: the command may not have seen all that a selector could match.
func (a *App) nameUnmatched(err error) {
	if status, _ := errors.AsType[Reported](err); err == nil || status == exit.No {
		a.Line.selectors.NameMisses()
	}
}
