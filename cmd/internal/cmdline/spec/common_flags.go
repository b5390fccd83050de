package spec

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

var (
	commandEndPattern = lazyregexp.New(` (--|\||&&|\|\|) |; `)
	flagPattern       = lazyregexp.New(`(?:^|[ \[|])(--?)(\w[\w-]*)`)
)

// CommonFlags returns the local flags that appear in cmd's usage line and examples, in order of appearance. Help
// and completion list them first.
func CommonFlags(cmd *cobra.Command) (common []*pflag.Flag) {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	calls := []string{cmd.Use}
	for line := range strings.Lines(cmd.Example) {
		if _, rest, ok := strings.Cut(line, " "+name+" "); ok {
			calls = append(calls, commandEndPattern().Split(rest, 2)[0])
		}
	}

	flags := cmd.LocalFlags()
	for _, m := range flagPattern().FindAllStringSubmatch(strings.Join(calls, " "), -1) {
		f := flags.Lookup(m[2])
		if m[1] == "-" {
			f = flags.ShorthandLookup(m[2][:1])
		}
		if f != nil && !f.Hidden && !slices.Contains(common, f) {
			common = append(common, f)
		}
	}
	return common
}
