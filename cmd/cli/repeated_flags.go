package cli

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/spec"
)

// checkRepeatedFlags finds flags that take one value and were given different ones. It refuses those that select
// what a gated command changes. For the others the last value counts, with a warning: an alias may set a default.
func (a *App) checkRepeatedFlags(cmd *cobra.Command) error {
	for _, name := range repeatedFlags(cmd, a.Line.Words) {
		global := cmd.Root().PersistentFlags().Lookup(name) != nil
		if spec.Has(cmd, spec.Gated) && (!global || slices.Contains([]string{"servers", "cluster", "context", "read-only"}, name)) {
			return UsageErrorf(cmd, "--%s is given twice, with different values: give it once", name)
		}
		a.Warn(Label(CommandName(cmd), "") + "--" + name + " is given twice; only the last value counts")
	}
	return nil
}

func repeatedFlags(cmd *cobra.Command, words []string) []string {
	if cmd.DisableFlagParsing {
		return nil
	}
	// Commands such as 'time' leave the flags after their first argument to an inner command.
	args := cmd.Flags().Args()
	if rest := len(words) - len(args); rest >= 0 && slices.Equal(words[rest:], args) && slices.ContainsFunc(args, looksLikeFlag) {
		words = words[:rest]
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.AddFlagSet(cmd.Flags())
	var repeated []string
	values := make(map[string]string)
	_ = flags.ParseAll(words, func(f *pflag.Flag, value string) error { // cobra has reported all errors
		_, isList := f.Value.(pflag.SliceValue)
		if earlier, given := values[f.Name]; given && earlier != value && !isList && !slices.Contains(repeated, f.Name) {
			repeated = append(repeated, f.Name)
		}
		values[f.Name] = value
		return nil
	})
	return repeated
}

func looksLikeFlag(word string) bool { return strings.HasPrefix(word, "-") }
