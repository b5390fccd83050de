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

// HintOptions describes the circumstances of a failed command line.
type HintOptions struct {
	HasInput    bool // stdin is a pipe or a file
	Interactive bool // the hint goes to a terminal rather than a log, so it may repeat values

	SimilarFlag func(cmd *cobra.Command, word string) string // returns the flag that word is a misspelling of, or ""
}

// CorrectionHint returns a hint that shows the user's own command line with its mistakes corrected, or "" if it
// finds no correction. root must be the complete command tree.
func CorrectionHint(root *cobra.Command, words []string, opts HintOptions) string {
	c, typed := corrector{root, &opts}, token.Read(root, words)
	globals, rest := c.cutGlobalFlags(words)
	var alternatives []string
	for _, line := range c.search(globals, translation{words: rest}, 0) {
		if line.Command != typed.Command || !slices.Equal(token.Join(line.Tokens), token.Join(typed.Tokens)) {
			alternatives = append(alternatives, correctedLine.With(redact(line, opts.Interactive)))
		}
	}
	if len(alternatives) == 0 || len(alternatives) > maxCorrections {
		return ""
	}
	hint := alternatives[0]
	for _, other := range alternatives[1:] {
		hint = strings.TrimSuffix(hint, "?") + " or " + other[strings.Index(other, "'"):]
	}
	if group := typed.Command; group.HasParent() && spec.Has(group, spec.Group) {
		return hint + " " + subcommandList(group)
	}
	return hint
}

// redact returns the words of line with placeholders for anything that may be secret. Credentials are always
// replaced. Znode values and a program's arguments are replaced unless showValues is set.
func redact(line token.Line, showValues bool) []string {
	cmd, tokens := line.Command, slices.Clone(line.Tokens)
	args := argumentIndexes(cmd, tokens)
	for i, t := range tokens {
		if t.Kind == token.DoubleDash && spec.Has(cmd, spec.Program) && !showValues && len(tokens) > i+2 {
			tokens = append(tokens[:i+2], token.Token{Value: "ARGS"})
			break
		}
		isValue := (takesValue(cmd) && slices.Index(args, i) == 1 && t.Value != "-") ||
			(t.Kind == token.Flag && (isOneOf(t.Declared.Name, "data|value|command|health|on-lost") || strings.Contains(t.Value, "=")))
		if mayHoldCredentials(t) || (isValue && !showValues) || strings.ContainsAny(t.Value, "\r\n") {
			tokens[i].Value = "VALUE"
		}
	}
	return append(strings.Fields(fullName(cmd)), spell(tokens)...)
}

func mayHoldCredentials(t token.Token) bool {
	if t.Is("servers") {
		return strings.Contains(t.Value, "@")
	}
	source := t.Value
	switch {
	case t.Is("auth"):
		_, source, _ = strings.Cut(source, ":")
	case t.Kind == token.Flag && (strings.HasSuffix(t.Declared.Name, "password") || t.Declared.Value.Type() == "secret"):
	default:
		return strings.Contains(t.Value, "digest:")
	}
	return source != "" && !strings.HasPrefix(source, "@") && !strings.HasPrefix(source, "env:")
}
