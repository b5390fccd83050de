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
func (o *IO) Selectors(cmd *cobra.Command) *selector.Tally {
	if o.selectors == nil {
		o.selectors = selector.New(o.Notice)
		o.selectors.Unattended = !o.Terminal && !o.CanPrompt && !o.shell.AtPrompt()
		cmd.SetContext(selector.With(cmd.Context(), o.selectors))
	}
	return o.selectors
}

// reportUnmatched reports selectors that matched nothing. It is silent after an error, because the command
// may have stopped before reaching a match.
func (o *IO) reportUnmatched(err error) {
	if status, _ := errors.AsType[Reported](err); err == nil || status == exit.No {
		o.selectors.NameMisses()
	}
}
