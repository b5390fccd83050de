package guess

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/hints"
)

const correctedLine hints.Hint = "did you mean `zooctl {words}`?"

// maxCorrections is the largest number of alternatives that still makes a useful hint.
const maxCorrections = 3

// maxCorrectedLine is the length in bytes above which a line is not corrected. The search takes quadratic time, and
// the hint would repeat the whole line.
const maxCorrectedLine = 8 << 10

// HintOptions describes the circumstances of a failed command line.
type HintOptions struct {
	HasInput    bool // stdin is a pipe or a file
	Interactive bool // the hint goes to a terminal rather than a log, so it may repeat values

	SimilarFlag func(cmd *cobra.Command, word string) string // returns the flag that word is a misspelling of, or ""
}

// CorrectionHint returns a hint that shows the user's own command line with its mistakes corrected, or "" if it
// finds no correction. root must be the complete command tree.
func CorrectionHint(root *cobra.Command, words []string, opts HintOptions) string {
	if len(strings.Join(words, " ")) > maxCorrectedLine {
		return ""
	}

	c, typed := corrector{root, &opts}, token.Read(root, words)
	globals, rest := c.cutGlobalFlags(words)

	var alternatives []token.Line
	for _, line := range c.search(globals, translation{words: rest}, 0) {
		if line.Command != typed.Command || !slices.Equal(token.Join(line.Tokens), token.Join(typed.Tokens)) {
			if last := len(line.Words) - 1; line.Words[last] == "-" && !slices.Contains(words, "-") && line.Command.Flags().Lookup("lines") != nil {
				// The added "-" makes one item of all input, which is more often a list of items.
				alternatives = append(alternatives, token.Read(root, append(line.Words[:last:last], "--lines")))
			}
			alternatives = append(alternatives, timeoutAsWait(line))
		}
	}

	if len(alternatives) == 0 || len(alternatives) > maxCorrections {
		return ""
	}

	redacted := redact(alternatives, opts.Interactive)
	hint := correctedLine.With(redacted[0])
	for _, words := range redacted[1:] {
		other := correctedLine.With(words)
		hint = strings.TrimSuffix(hint, "?") + " or " + other[strings.Index(other, "'"):]
	}

	if group := typed.Command; group.HasParent() && spec.Has(group, spec.Group) {
		return hint + " " + subcommandList(group)
	}
	return hint
}
