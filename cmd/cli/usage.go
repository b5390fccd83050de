package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const listCommands hints.Hint = "`zooctl help {group}` lists the commands"

// UsageErrorf returns a usage error for cmd, with a hint that points to its help.
func UsageErrorf(cmd *cobra.Command, format string, args ...any) error {
	return &Failure{Op: CommandName(cmd), Err: newUsageError(cmd, format, args...)}
}

func newUsageError(cmd *cobra.Command, format string, args ...any) *UsageError {
	return &UsageError{Reason: fmt.Sprintf(format, args...), Hint: failure.HelpHint(CommandName(cmd))}
}

// withCompatHint adds the zooctl equivalent if the unknown word is a zkCli.sh command or flag.
func withCompatHint(cmd *cobra.Command, word string, err *UsageError) error {
	return &Failure{Op: CommandName(cmd), Err: err, Hint: zkcompat.Hint(strings.TrimSpace(CommandName(cmd)+" "+word), zkcompat.InShell(cmd))}
}

// CommandName is the name of a command as it is typed after zooctl: "lock run".
func CommandName(cmd *cobra.Command) string {
	if cmd == nil {
		return ""
	}
	_, op, _ := strings.Cut(cmd.CommandPath(), " ")
	return op
}

// Command looks up the command that words invoke, falling back to the root command. The result is for
// inspection and must not be run.
func (a App) Command(words []string) *cobra.Command {
	a.Line.Words = words
	return token.Read(a.Shell.newRoot(&a), words).Command
}

// checkArgCount compares the number of arguments with the declaration, unless cmd checks that itself.
func checkArgCount(cmd *cobra.Command) error {
	if cmd.Args != nil || !spec.DeclaresArgs(cmd) || spec.Has(cmd, spec.Program) {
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
			return UsageErrorf(cmd, "takes no argument, got %q", args[0])
		case len(args) < least:
			return UsageErrorf(cmd, "an argument is missing: want %s", wanted)
		}
		return withCompatHint(cmd, "…", newUsageError(cmd, "too many arguments: want %s, got %d", wanted, len(args)))
	}
}

// FlagError turns cobra's error about a flag into a UsageError.
func (a *App) FlagError(cmd *cobra.Command, err error) error {
	if word := cmd.Flags().Arg(0); word != "" && cmd.HasSubCommands() && (len(spec.Of(cmd).Args) == 0 || suggestCommand(cmd, word) != "") {
		return UnknownCommand(cmd, word) // the flag may be valid for the subcommand that was meant
	}
	if bad, ok := errors.AsType[*pflag.NotExistError](err); ok {
		if name := bad.GetSpecifiedName(); len(name) > 1 && bad.GetSpecifiedShortnames() == "" {
			return unknownFlag(a.Line.parsed, cmd, "--"+name, name)
		}
		letter := "-" + bad.GetSpecifiedName()
		return unknownFlag(a.Line.parsed, cmd, letter, bad.GetSpecifiedShortnames())
	}
	if bad, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return UsageErrorf(cmd, "flag --%s needs a value", bad.GetFlag().Name)
	}
	if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return UsageErrorf(cmd, "flag --%s: %s", bad.GetFlag().Name, invalidValue(bad.GetFlag(), bad.GetValue(), bad.Unwrap()))
	}
	return UsageErrorf(cmd, "%v", err)
}

// invalidValue explains why value is invalid for flag.
func invalidValue(flag *pflag.Flag, value string, why error) string {
	switch flag.Value.Type() {
	case "int", "int32", "int64", "uint", "uint64", "count":
		if errors.Is(why, strconv.ErrRange) || token.IsNumber(value) {
			return fmt.Sprintf("%q is out of range", value)
		}
		return fmt.Sprintf("must be an integer, got %q", value)
	case "bool":
		return fmt.Sprintf("%q is neither true nor false", value)
	case "secret": // the value may be the secret itself
		return why.Error()
	}
	return fmt.Sprintf("%q is %v", value, why)
}

// UnknownCommand returns the usage error for a word that is not a subcommand of cmd.
func UnknownCommand(cmd *cobra.Command, word string) error {
	hint := cmp.Or(suggestCommand(cmd, word), listCommands.With(strings.Fields(cmp.Or(CommandName(cmd), "commands"))))
	if strings.ContainsAny(word, "|>;&") {
		hint = operatorsNeedSpaces
	}
	return withCompatHint(cmd, word, &UsageError{Reason: fmt.Sprintf("unknown command %q", word), Hint: hint})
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
	own := spec.Of(cmd)
	cmd.Annotations = spec.Command{Traits: spec.Group | own.Traits&spec.Everyday, Topics: own.Topics}.Annotations()
	return cmd
}

// CheckName calls use if the name is valid for a znode, and fails otherwise.
func CheckName(cmd *cobra.Command, what, name string, use func(string)) error {
	if name == "" || ops.Base("/"+name) != name || ops.CheckPath("/"+name) != nil {
		return UsageErrorf(cmd, "%s %q cannot be the name of a znode", what, name)
	}
	use(name)
	return nil
}
