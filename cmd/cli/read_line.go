package cli

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/unixcompat"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
)

// readLine rewrites the habits of other tools in words, and takes the result apart. If a habit is refused, the
// command fails with the refusal when it checks its arguments.
func (a *App) readLine(root *cobra.Command, words []string) token.Line {
	ours, err := zkcompat.Rewrite(root, words)
	a.showOwnForm(ours)
	read := token.Read(root, ours.Words)
	if refusal, ok := errors.AsType[*unixcompat.Refusal](err); ok {
		read.Tokens = token.Read(root, words).Tokens // for -o, and for the flag whose value is being typed
		read.Command.Args = func(cmd *cobra.Command, _ []string) error {
			return &Failure{Op: CommandName(cmd), Err: &UsageError{Reason: refusal.Reason, Hint: refusal.Hint}}
		}
	}
	return read
}

// showOwnForm shows on a terminal what a command of zkCli.sh stands for, once per shell.
func (a *App) showOwnForm(r zkcompat.Rewritten) {
	if r.Form == "" || !a.CanPrompt() || a.Shell.shownForms[r.Form] {
		return
	}
	if a.Shell.shownForms == nil {
		a.Shell.shownForms = make(map[string]bool)
	}
	a.Shell.shownForms[r.Form] = true
	a.Notice(r.Typed + " is a command of zkCli.sh; zooctl's own is '" + r.Form + "'")
}

// wordsForCobra reads the line, and returns what cobra gets of it.
func (a *App) wordsForCobra(root *cobra.Command) []string {
	words := a.Line.Words
	if last := len(words) - 1; last > 0 && (words[0] == cobra.ShellCompRequestCmd || words[0] == cobra.ShellCompNoDescRequestCmd) {
		a.Line.read = a.readLine(root, words[1:last]) // the last word is being typed, and stays as it is
		return append(words[:1:1], a.wordsToComplete(root, words[last])...)
	}
	a.Line.read = a.readLine(root, words)
	a.Line.Words = a.Line.read.Words
	return a.Line.read.ForCobra()
}

// checkRepeatedFlags finds flags that take one value and were given different ones. It refuses those that select
// what a gated command changes. For the others the last value counts, with a warning: an alias may set a default.
func (a *App) checkRepeatedFlags(cmd *cobra.Command) error {
	if cmd.DisableFlagParsing || cmd != a.Line.read.Command {
		return nil
	}
	for _, name := range a.Line.read.Repeated() {
		global := cmd.Root().PersistentFlags().Lookup(name) != nil
		if spec.Has(cmd, spec.Gated) && (!global || slices.Contains([]string{"servers", "cluster", "context", "read-only"}, name)) {
			return UsageErrorf(cmd, "--%s is given twice, with different values: give it once", name)
		}
		a.Warn(Label(CommandName(cmd), "") + "--" + name + " is given twice; only the last value counts")
	}
	return nil
}
