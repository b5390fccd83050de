// Package guess handles command lines that users type without reading the help. It accepts the unambiguous
// ones, and derives suggestions for the others from the command declarations.
//
// A command declares harmless synonyms as cobra Aliases. A word that is ambiguous, or that could make the user
// delete or overwrite data by accident, belongs in SuggestFor. Guesses that span several words, such as
// "endpoint health", are listed in phrases.go.
package guess

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
)

// Read is like [token.Read], but it also accepts guesses that are unambiguous and harmless. Apart from
// taking --timeout for -w, it changes only lines that would otherwise be usage errors.
func Read(root *cobra.Command, words []string) token.Line {
	line := readGuesses(root, words)
	line.Typed = words
	return line
}

func readGuesses(root *cobra.Command, words []string) token.Line {
	line := readSynonyms(root, words)
	switch {
	case passesFlagsOn(line.Command):
		return line
	case IsMalformed(line):
	case slices.Equal(line.Words, words), slices.Equal(line.Words, replaceSynonyms(root, words)):
		return ownTimeoutAsWait(line) // at most a global flag was spelled differently
	default:
		return timeoutAsWait(line)
	}

	if corrected, ok := accept(root, line.Words); ok {
		return corrected
	}
	return line
}

// readSynonyms replaces flag synonyms, and inserts "run" for a [spec.ImpliesRun] group. Unlike [accept], it also
// applies to an incomplete line, so that completion and error messages refer to the intended command.
func readSynonyms(root *cobra.Command, words []string) token.Line {
	line := token.Read(root, words)
	cmd := line.Command
	if run, at := ImpliedRun(cmd), token.CommandWordIndex(root, words); run != nil && at >= 0 {
		explicit := slices.Insert(slices.Clone(words), at+1, run.Name())
		if implied := token.Read(root, replaceSynonyms(run, explicit)); hasPathsAndProgram(implied) {
			return implied
		}
	}

	if passesFlagsOn(cmd) || line.FirstUnknownFlag() == "" {
		return line
	}
	return token.Read(root, replaceSynonyms(cmd, words))
}

// ExpandShortForm replaces a short form such as "lock /PATH" with the full command, for completion. Unlike [Read],
// it does not require a valid line. partial is the incomplete word that follows line.
func ExpandShortForm(line token.Line, partial string) token.Line {
	root := line.Command.Root()
	at := token.CommandWordIndex(root, line.Words)
	if at < 0 || !spec.Has(line.Command, spec.Group) {
		return line
	}

	top, _ := corrector{root: root}.findCommand(line.Words[at : at+1])
	for _, t := range translate(acceptedPhrases, top.Name(), line.Words[at:]) {
		words := slices.Concat(line.Words[:at], t.words)
		whole := readSynonyms(root, append(slices.Clone(words), partial))
		if whole.Command.HasParent() && (!t.needsPath || startsWithPath(whole.Command, whole.Tokens)) {
			return readSynonyms(root, words)
		}
	}
	return line
}

// ImpliedRun returns the subcommand that "GROUP /PATH -- CMD" is short for, or nil.
func ImpliedRun(group *cobra.Command) *cobra.Command {
	if !spec.Has(group, spec.ImpliesRun) {
		return nil
	}
	run, _, _ := group.Find([]string{"run"})
	return run
}

// hasPathsAndProgram reports whether line has "--" or -c to introduce a program, and its own arguments are
// one or more absolute paths. Any other word is probably a wrong subcommand: 'lock try /l -- CMD' must not
// wait for the locks /try and /l.
func hasPathsAndProgram(line token.Line) bool {
	hasPath, hasShellLine := false, false
	for i, t := range line.Tokens {
		switch {
		case t.Kind == token.DoubleDash:
			return hasPath
		case t.Is("command"): // -c, as in flock(1)
			hasShellLine = true
		case t.Kind != token.Argument:
		case strings.HasPrefix(t.Value, "/"):
			hasPath = true
		// This may be the value of an unknown flag, which the run command will report.
		case i > 0 && line.Tokens[i-1].Kind == token.Unknown:
		default:
			return false
		}
	}
	return hasPath && hasShellLine
}

// fullName returns the name of cmd as it is typed after zooctl.
func fullName(cmd *cobra.Command) string {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	return name
}

// visibleSubcommands returns the subcommands that help lists for parent.
func visibleSubcommands(parent *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(parent.Commands()), func(c *cobra.Command) bool { return c.Hidden })
}

// descendants returns all non-hidden commands below parent, in breadth-first order.
func descendants(parent *cobra.Command) []*cobra.Command {
	all := visibleSubcommands(parent)
	for i := 0; i < len(all); i++ {
		all = append(all, visibleSubcommands(all[i])...)
	}
	return all
}
