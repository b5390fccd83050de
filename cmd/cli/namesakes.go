package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/line/namesake"
)

// fromNamesake translates the flags of the Unix tool that has the name words[at]. If one is refused, the
// command fails with the refusal when it checks its arguments.
func fromNamesake(root *cobra.Command, words []string, at int) []string {
	cmd, _, _ := root.Find(words[at : at+1]) // the root takes any arguments
	if !namesake.Has(cmd.Name()) {
		return words
	}
	cmd.InitDefaultHelpFlag() // which also adds the global flags to the command's own
	ours, err := namesake.Translate(cmd.Name(), describeFlags(cmd.Flags()), words[at+1:])
	if refusal, ok := errors.AsType[*namesake.Refusal](err); ok {
		cmd.Args = func(*cobra.Command, []string) error {
			return &Failure{Op: cmd.Name(), Err: &UsageError{Reason: refusal.Reason, Hint: refusal.Hint}}
		}
		return words[:at+1]
	}
	return slices.Concat(words[:at+1], ours)
}

func describeFlags(flags *pflag.FlagSet) namesake.Flags {
	return func(name string) (known, takesValue bool) {
		var flag *pflag.Flag
		if long, ok := strings.CutPrefix(name, "--"); ok {
			flag = flags.Lookup(long)
		} else if len(name) == 2 && name[0] == '-' {
			flag = flags.ShorthandLookup(name[1:])
		}
		return flag != nil, flag != nil && flag.NoOptDefVal == ""
	}
}
