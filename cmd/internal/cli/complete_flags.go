package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// hideValueMarks removes the backquotes from the descriptions of flags if the last of words is an incomplete flag
// name. They mark the name of the value for the help, and cobra would pass them on to the completion menu.
func hideValueMarks(root *cobra.Command, words []string) {
	last := len(words) - 1
	if last < 0 || !strings.HasPrefix(words[last], "-") || strings.Contains(words[last], "=") {
		return
	}

	cmd, _, _ := root.Find(words[:last]) // cannot fail, because the root command accepts any arguments
	for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
		flags.VisitAll(func(f *pflag.Flag) { f.Usage = strings.ReplaceAll(f.Usage, "`", "") })
	}
}
