package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// UsageErrorf returns a usage error for cmd, with a hint that points to its help.
func UsageErrorf(cmd *cobra.Command, format string, args ...any) error {
	return &Failure{Op: CommandName(cmd), Err: newUsageError(cmd, format, args...)}
}

func newUsageError(cmd *cobra.Command, format string, args ...any) *UsageError {
	return &UsageError{Reason: fmt.Sprintf(format, args...), Hint: failure.HelpHint(CommandName(cmd))}
}

// tooManyArgumentsError returns the usage error for too many arguments, with a hint if another tool accepts them.
func tooManyArgumentsError(cmd *cobra.Command, format string, args ...any) error {
	hint := zkcompat.Hint(CommandName(cmd)+" …", zkcompat.InShell(cmd))
	if cmd.ArgsLenAtDash() > 0 {
		hint = cmp.Or(zkcompat.Hint(CommandName(cmd)+" -- …", zkcompat.InShell(cmd)), hint)
	}

	return &Failure{Op: CommandName(cmd), Err: newUsageError(cmd, format, args...), Hint: hint}
}

// unknownFormatError returns the usage error for an output format, with a hint if another tool has that format.
func unknownFormatError(cmd *cobra.Command, format string, reason error) error {
	name, _, _ := strings.Cut(format, "=")
	hint := zkcompat.Hint(CommandName(cmd)+" -o "+name, zkcompat.InShell(cmd))
	return &Failure{Op: CommandName(cmd), Err: newUsageError(cmd, "-o %s: %v", format, reason), Hint: hint}
}

// CommandName returns the full name of cmd without the leading "zooctl", such as "lock run".
func CommandName(cmd *cobra.Command) string {
	if cmd == nil {
		return ""
	}
	_, op, _ := strings.Cut(cmd.CommandPath(), " ")
	return op
}

// Command looks up the command that words invoke, falling back to the root command. The result is for
// inspection and must not be run.
func (a *App) Command(words []string) *cobra.Command {
	scratch := a.Clone()
	scratch.Line.Words = words
	return guess.Read(a.Shell.newRoot(scratch), words).Command
}

// checkArgCount compares the number of arguments with the declaration, unless cmd checks that itself.
func checkArgCount(cmd *cobra.Command) error {
	if cmd.Args != nil || spec.Of(cmd).Access == spec.AccessNone || spec.Has(cmd, spec.Program) {
		return nil
	}
	return Between(spec.Of(cmd).ArgRange())(cmd, cmd.Flags().Args())
}

// Exactly returns a validator that requires n arguments.
func Exactly(n int) cobra.PositionalArgs { return Between(n, n) }

// AtLeast returns a validator that requires n or more arguments.
func AtLeast(n int) cobra.PositionalArgs { return Between(n, 1<<30) }

// Between returns a validator that requires an argument count from least to most, inclusive. Its error quotes
// the command's synopsis.
func Between(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) >= least && len(args) <= most {
			return nil
		}

		_, wanted, _ := strings.Cut(cmd.Use, " ")
		switch {
		case wanted == "":
			return tooManyArgumentsError(cmd, "takes no argument, got %q", args[0])
		case len(args) < least:
			s := guess.SuggestSibling(cmd)
			s.Hint = cmp.Or(s.Hint, failure.HelpHint(CommandName(cmd)))
			return s.UsageError(cmd, "an argument is missing: expected "+wanted)
		}

		if reason := splitJSONMistake(args); reason != "" && zkcompat.InShell(cmd) { // bash may have removed the quotes
			return UsageErrorf(cmd, "too many arguments, because the value is not valid JSON: %s; correct it, or quote a value that is not JSON", reason)
		}
		// The extra arguments are not shown, because they may be part of a secret value.
		return tooManyArgumentsError(cmd, "too many arguments (%d more than allowed): expected %s", len(args)-most, wanted)
	}
}

// splitJSONMistake describes the mistake if args end with the words of an invalid JSON object or array, such as
// {a: 1}. Otherwise it returns "".
func splitJSONMistake(args []string) string {
	for i := range len(args) - 1 {
		value := strings.Join(args[i:], " ")
		if ends := value[:1] + value[len(value)-1:]; ends != "{}" && ends != "[]" {
			continue
		}
		if offset, reason := errtext.JSON(value); reason != "" {
			return errtext.Position(value, offset) + ": " + reason
		}
		break
	}
	return ""
}

// UnknownCommand returns the usage error for a word that is not a subcommand of cmd.
func UnknownCommand(cmd *cobra.Command, word string) error {
	return guess.SuggestCommand(cmd, word).UsageError(cmd, fmt.Sprintf("unknown command %q", word))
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
		return UsageErrorf(cmd, "a command is missing: expected %s", guess.SubcommandNames(cmd))
	}

	own := spec.Of(cmd)
	cmd.Annotations = spec.Command{Traits: spec.Group | own.Traits&spec.ImpliesRun, Topics: own.Topics}.Annotations()
	return cmd
}

// CheckName passes name to use if it is a valid znode name. Otherwise it returns a usage error, in which what
// describes the argument.
func CheckName(cmd *cobra.Command, what, name string, use func(string)) error {
	if name == "" || ops.Base("/"+name) != name || ops.CheckPath("/"+name) != nil {
		return UsageErrorf(cmd, "%s %q is not a valid znode name", what, name)
	}
	use(name)
	return nil
}
