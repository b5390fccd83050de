package guess

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

var flagPattern = lazyregexp.New(`(?:^|\s)(--?\w[\w-]*)`)

// Example returns the first line of cmd's help examples that contains cmd's name and is not a comment, or "".
// It prefers a line that uses the first flag that message mentions.
func Example(cmd *cobra.Command, message string) string {
	var calls []string
	for line := range strings.Lines(cmd.Example) {
		line = strings.TrimSpace(line)
		if !strings.HasPrefix(line, "#") && strings.Contains(line, fullName(cmd)) {
			calls = append(calls, line)
		}
	}
	if len(calls) == 0 {
		return ""
	}

	flags, mentioned := token.FlagsOf(cmd), flagPattern().FindStringSubmatch(message)
	if mentioned == nil || flags(mentioned[1]) == nil {
		return calls[0]
	}

	usesFlag := func(line string) bool {
		return slices.ContainsFunc(token.Split(flags, strings.Fields(line)), func(t token.Token) bool { return t.Declared == flags(mentioned[1]) })
	}
	return calls[max(0, slices.IndexFunc(calls, usesFlag))]
}

// exampleError attaches the example command line of a [Suggestion] to a usage error.
type exampleError struct {
	error

	example string
}

func (e *exampleError) Unwrap() error { return e.error }

// ExampleOf returns the example of an error from [Suggestion.UsageError], or "".
func ExampleOf(err error) string {
	if e, ok := errors.AsType[*exampleError](err); ok {
		return e.example
	}
	return ""
}
