package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/line/flagwords"
	"github.com/zooctl/zooctl/cmd/internal/line/habits"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/advice"
	"github.com/zooctl/zooctl/ops"
)

const listCommands advice.Hint = "`zooctl help {group}` lists the commands"

// UsageErrorf returns a UsageError for cmd, with a hint at its help.
func UsageErrorf(cmd *cobra.Command, format string, args ...any) error {
	return &Failure{Op: CommandName(cmd), Err: misuse(cmd, format, args...)}
}

func misuse(cmd *cobra.Command, format string, args ...any) *UsageError {
	return &UsageError{Reason: fmt.Sprintf(format, args...), Hint: failure.HelpHint(CommandName(cmd))}
}

// withHabitHint adds the zooctl equivalent if the unknown word is a zkCli.sh command or flag.
func withHabitHint(cmd *cobra.Command, word string, err *UsageError) error {
	return &Failure{Op: CommandName(cmd), Err: err, Hint: habits.Hint(strings.TrimSpace(CommandName(cmd) + " " + word))}
}

// CommandName is the name of a command as it is typed after zooctl: "lock run".
func CommandName(cmd *cobra.Command) string {
	if cmd == nil {
		return ""
	}
	_, op, _ := strings.Cut(cmd.CommandPath(), " ")
	return op
}

// Command returns the command that words name, or the root command. It is not for running.
func (a App) Command(words []string) *cobra.Command {
	cmd, _, _ := a.wholeTree().Find(words) // the root takes any arguments
	return cmd
}

// wholeTree returns all commands. The tree of a running line may have only the command that the line names.
func (a App) wholeTree() *cobra.Command {
	a.Line.Words = nil
	return a.Shell.newRoot(&a)
}

// checkArgCount compares the number of arguments with the declaration, unless cmd checks that itself.
func checkArgCount(cmd *cobra.Command) error {
	if cmd.Args != nil || !spec.DeclaresArgs(cmd) || spec.Has(cmd, spec.Program) {
		return nil
	}
	return Between(spec.Of(cmd).ArgRange())(cmd, cmd.Flags().Args())
}

// Exactly takes n arguments.
func Exactly(n int) cobra.PositionalArgs { return Between(n, n) }

// AtLeast takes n arguments or more.
func AtLeast(n int) cobra.PositionalArgs { return Between(n, 1<<30) }

// Between takes least to most arguments. The message shows what the command
// wants in the words of its own synopsis.
func Between(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) >= least && len(args) <= most {
			return nil
		}
		_, wanted, _ := strings.Cut(cmd.Use, " ")
		switch {
		case wanted == "":
			return UsageErrorf(cmd, "takes no argument, got %q", args[0])
		case len(args) < least:
			return UsageErrorf(cmd, "an argument is missing: want %s", wanted)
		}
		return withHabitHint(cmd, "…", misuse(cmd, "too many arguments: want %s, got %d", wanted, len(args)))
	}
}

// FlagError turns cobra's error about a flag into a UsageError.
func (a *App) FlagError(cmd *cobra.Command, err error) error {
	if word, ok := a.strayWord(cmd); ok {
		return UnknownCommand(cmd, word)
	}
	if bad, ok := errors.AsType[*pflag.NotExistError](err); ok {
		if name := bad.GetSpecifiedName(); len(name) > 1 && bad.GetSpecifiedShortnames() == "" {
			return unknownFlag(cmd, "--"+name, name)
		}
		letter := "-" + bad.GetSpecifiedName()
		return unknownFlag(cmd, letter, bad.GetSpecifiedShortnames())
	}
	if bad, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return UsageErrorf(cmd, "flag --%s needs a value", bad.GetFlag().Name)
	}
	if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return UsageErrorf(cmd, "flag --%s: %s", bad.GetFlag().Name, flagwords.InvalidValue(bad.GetFlag(), bad.GetValue(), bad.Unwrap()))
	}
	return UsageErrorf(cmd, "%v", err)
}

// strayWord returns the unknown subcommand of cmd whose flags were parsed as those of cmd.
func (a *App) strayWord(cmd *cobra.Command) (string, bool) {
	if !cmd.HasSubCommands() {
		return "", false
	}
	depth := len(strings.Fields(CommandName(cmd)))
	words := a.Line.Words
	for i := range min(depth+1, len(words)) {
		if strings.HasPrefix(words[i], "-") {
			return "", false
		}
	}
	if len(words) <= depth {
		return "", false
	}
	return words[depth], true
}

// UnknownCommand is the error of a word that is no command below cmd.
func UnknownCommand(cmd *cobra.Command, word string) error {
	err := &UsageError{Reason: fmt.Sprintf("unknown command %q", word), Hint: listCommands.With(strings.Fields(CommandName(cmd)))}
	cmd.SuggestionsMinimumDistance = min(len(word)/2, 2) // any two words of two letters have a distance of 2
	if near := cmd.SuggestionsFor(word); len(near) > 0 {
		err.Hint = "did you mean '" + strings.Join(near, "' or '") + "'?"
	}
	err.Hint = cmp.Or(slipHint(cmd, word), err.Hint)
	return withHabitHint(cmd, word, err)
}

// CommandGroup makes cmd a command that only has subcommands.
func CommandGroup(cmd *cobra.Command, subs ...*cobra.Command) *cobra.Command {
	cmd.AddCommand(subs...)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return UnknownCommand(cmd, args[0])
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		var names []string
		for _, sub := range cmd.Commands() {
			if !sub.Hidden {
				names = append(names, sub.Name())
			}
		}
		return UsageErrorf(cmd, "a command is missing: want %s", strings.Join(names, ", "))
	}
	cmd.Annotations = spec.Command{Traits: spec.Group}.Annotations()
	return cmd
}

// NumbersLast moves numeric arguments after "--" if one is negative and would be parsed as a flag.
func NumbersLast(root *cobra.Command, words []string) []string {
	if !slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(w, "-") && flagwords.IsNumber(w) }) || slices.Contains(words, "--") {
		return words
	}
	if cmd, _, err := root.Find(words); err != nil || !spec.Has(cmd, spec.NegativeNumbers) {
		return words
	}
	var numbers, rest []string
	for _, w := range words {
		if flagwords.IsNumber(w) {
			numbers = append(numbers, w)
		} else {
			rest = append(rest, w)
		}
	}
	return slices.Concat(rest, []string{"--"}, numbers)
}

// CheckName calls use if the name is valid for a znode, and fails otherwise.
func CheckName(cmd *cobra.Command, what, name string, use func(string)) error {
	if name == "" || ops.Base("/"+name) != name || ops.CheckPath("/"+name) != nil {
		return UsageErrorf(cmd, "%s %q cannot be the name of a znode", what, name)
	}
	use(name)
	return nil
}
