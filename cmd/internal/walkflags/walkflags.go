// Package walkflags gives --rate and --small-values to the commands that walk a tree.
package walkflags

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops"
)

// walkers are the commands that can read a whole subtree. A group stands for its commands. rm has a --rate of its
// own, for deletions.
var walkers = []string{
	"acl", "apply", "count", "cp", "diff", "doctor", "du", "export", "find", "get", "grep", "import", "ls", "mirror", "mv",
	"plan", "sessions", "status", "tree", "watch",
}

// Flags are the flags that set the pace of walks.
type Flags struct{ ops.Pace }

// Add gives the flags to the walkers below root.
func (w *Flags) Add(root *cobra.Command) {
	for _, cmd := range root.Commands() {
		switch {
		case !slices.Contains(walkers, cmd.Name()):
		case cmd.Annotations["access"] != "":
			w.addTo(cmd)
		default:
			for _, sub := range cmd.Commands() {
				if sub.Flags().Lookup("recursive") != nil {
					w.addTo(sub)
				}
			}
		}
	}
}

func (w *Flags) addTo(cmd *cobra.Command) {
	cmd.Flags().IntVar(&w.Rate, "rate", 0, "read at most `N` znodes per second")
	cmd.Flags().BoolVar(&w.SmallValues, "small-values", false, "read faster; many large values can then crash a server")
}

// Apply puts the pace into the context of the command that runs.
func (w *Flags) Apply(cmd *cobra.Command) error {
	if cmd.Flags().Lookup("small-values") == nil {
		return nil
	}
	if cmd.Flags().Changed("rate") && w.Rate <= 0 {
		return cli.Misused(cmd, "--rate: want a number above 0")
	}
	cmd.SetContext(ops.WithPace(cmd.Context(), w.Pace))
	return nil
}
