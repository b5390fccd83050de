package cli

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/unixcompat"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
)

// parseLine translates zkCli.sh and Unix tool syntax in words and tokenizes the result. If the translation
// finds unsupported syntax, the error is deferred to the command's argument check.
func (a *App) parseLine(root *cobra.Command, words []string) token.Line {
	rewritten, err := zkcompat.Rewrite(root, words)
	a.showEquivalent(rewritten)
	read := guess.Read(root, rewritten.Words)
	read.LiteralPaths = rewritten.LiteralPaths

	if refusal, ok := errors.AsType[*unixcompat.UnsupportedError](err); ok {
		read.Tokens = token.Read(root, words).Tokens // still needed to honour -o and to complete flag values
		read.Command.Args = func(cmd *cobra.Command, _ []string) error {
			return &Failure{Op: CommandName(cmd), Err: &UsageError{Reason: refusal.Reason, Hint: refusal.Hint}}
		}
	}
	return read
}

// showEquivalent tells a user at a terminal the zooctl equivalent of a zkCli.sh command, once per shell.
func (a *App) showEquivalent(r zkcompat.Rewritten) {
	if r.Form == "" || !a.IO.CanPrompt || a.Shell.shownEquivalents[r.Form] {
		return
	}
	if a.Shell.shownEquivalents == nil {
		a.Shell.shownEquivalents = make(map[string]bool)
	}
	a.Shell.shownEquivalents[r.Form] = true
	a.IO.Notice(r.Typed + " is a command of zkCli.sh; zooctl's own is '" + r.Form + "'")
}

// wordsForCobra parses the command line and returns the arguments to pass to cobra.
func (a *App) wordsForCobra(root *cobra.Command) []string {
	words := a.Line.Words
	if last := len(words) - 1; last > 0 && (words[0] == cobra.ShellCompRequestCmd || words[0] == cobra.ShellCompNoDescRequestCmd) {
		// The last word is incomplete, so it is not translated.
		a.Line.parsed = guess.ExpandShortForm(a.parseLine(root, words[1:last]), words[last])
		line := NewCompleter(a).wordsToComplete(root, words[last])
		hideValueMarks(root, line)
		return append(words[:1:1], line...)
	}
	a.Line.parsed = a.parseLine(root, words)
	a.Line.Words = a.Line.parsed.Words
	return a.Line.parsed.ForCobra()
}

// checkRepeatedFlags detects single-valued flags that were given different values. For a [spec.UsesMutationPipeline]
// command, it rejects flags that determine what is changed. Otherwise the last value wins, with a warning,
// because a shell alias may have supplied the first as a default. Two names for one of the command's own
// flags are rejected, because the user evidently took them for two different flags.
func (c *argumentChecker) checkRepeatedFlags(cmd *cobra.Command) error {
	if cmd.DisableFlagParsing || cmd != c.line.parsed.Command {
		return nil
	}

	for _, name := range c.line.parsed.RepeatedFlags() {
		global := cmd.Root().PersistentFlags().Lookup(name) != nil
		if names := guess.Spellings(c.line.parsed, name); len(names) > 1 && !global {
			return UsageErrorf(cmd, "%s and %s are names for the same flag, but have different values; specify only --%s", names[0], names[1], name)
		}
		if spec.Has(cmd, spec.UsesMutationPipeline) && (!global || slices.Contains([]string{"servers", "cluster", "context", "read-only"}, name)) {
			return UsageErrorf(cmd, "--%s is given twice with different values", name)
		}
		c.io.ErrorWarning(Label(CommandName(cmd), "") + "--" + name + " is given twice; only the last value counts")
	}
	return nil
}
