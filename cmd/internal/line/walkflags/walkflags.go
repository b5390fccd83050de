// Package walkflags gives --rate to the commands that walk a tree.
package walkflags

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/ops"
)

// Flags are the flags that set the pace of walks.
type Flags struct{ ops.Pace }

// Add gives the flags to the commands below parent that are declared with [spec.Walks].
func (w *Flags) Add(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		if spec.Has(cmd, spec.Walks) {
			w.addTo(cmd)
		}
		w.Add(cmd)
	}
}

func (w *Flags) addTo(cmd *cobra.Command) {
	cmd.Flags().IntVar(&w.Rate, "rate", 0, "read at most `N` znodes per second")
	cmd.Flags().Bool("small-values", false, "") // has no effect; scripts have it
	cmd.Flags().Lookup("small-values").Hidden = true
}

// Apply puts the pace into the context of the command that runs.
func (w *Flags) Apply(cmd *cobra.Command) error {
	if cmd.Flags().Lookup("small-values") == nil {
		return nil
	}
	if cmd.Flags().Changed("rate") && w.Rate <= 0 {
		return cli.UsageErrorf(cmd, "--rate: want a number above 0")
	}
	cmd.SetContext(ops.WithPace(cmd.Context(), w.Pace))
	return nil
}
