package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/similar"
)

const valueAfterDash hints.Hint = "as in `zooctl {command} PATH -- VALUE`"

var (
	// longFlagPattern matches words that look like a long flag rather than a value that starts with dashes.
	longFlagPattern = lazyregexp.New(`^--[a-zA-Z][a-z_-]{0,30}(\d{0,2}|[A-Z][a-z]+)$`)
	// shortFlagsPattern matches up to three combined short flags, such as -r or -rf.
	shortFlagsPattern = lazyregexp.New(`^-[a-zA-Z]{1,3}$`)
)

// FlagError turns cobra's error about a flag into a UsageError.
func (r *Reporter) FlagError(cmd *cobra.Command, err error) error {
	if word := cmd.Flags().Arg(0); word != "" && cmd.HasSubCommands() && (len(spec.Of(cmd).Args) == 0 || len(guess.SimilarCommands(cmd, word)) > 0) {
		return UnknownCommand(cmd, word) // the flag may be valid for the subcommand that was meant
	}

	if bad, ok := errors.AsType[*pflag.NotExistError](err); ok {
		if bad.GetSpecifiedShortnames() == "" {
			return r.unknownFlag(cmd, "--"+bad.GetSpecifiedName())
		}
		return r.unknownFlag(cmd, "-"+bad.GetSpecifiedName())
	}
	if bad, ok := errors.AsType[*pflag.InvalidSyntaxError](err); ok {
		return dashValueError(cmd, "unknown flag "+abbreviate(bad.GetSpecifiedFlag()))
	}
	if bad, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return UsageErrorf(cmd, "flag --%s needs a value", bad.GetFlag().Name)
	}
	if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return cmp.Or(r.line.checkValueReadAsFlag(cmd, bad.GetFlag().Name),
			UsageErrorf(cmd, "flag --%s: %s", bad.GetFlag().Name, describeInvalidValue(bad.GetFlag(), bad.GetValue(), bad.Unwrap())))
	}
	return UsageErrorf(cmd, "%v", err)
}

// unknownFlag returns the usage error for an unknown flag, with a suggestion if possible.
func (r *Reporter) unknownFlag(cmd *cobra.Command, flag string) error {
	word, inShell := cmp.Or(r.line.parsed.FirstUnknownFlag(), flag), zkcompat.InShell(cmd)
	reason, isLong := "unknown flag "+flag, strings.HasPrefix(flag, "--")
	switch {
	case strings.Trim(word[1:], "0123456789.") == "":
		return dashValueError(cmd, "unknown flag "+word)
	case isLong && !longFlagPattern().MatchString(flag):
		return dashValueError(cmd, "unknown flag "+abbreviate(flag))
	}

	s := guess.Suggestion{Hint: zkcompat.Hint(strings.TrimSpace(CommandName(cmd)+" "+flag), inShell)}
	similar := similarFlag(cmd, word)
	takesText := spec.Of(cmd).Takes(spec.Word) && !spec.Has(cmd, spec.Program)
	switch wordHint := zkcompat.Hint(word, inShell); {
	case wordHint != "" && word != flag: // a long name after a single dash, as in zkCli.sh's -server
		reason, s.Hint = "unknown flag "+word, wordHint
	case r.line.parsed.PrecedesCommand(flag):
		s.Hint = "put the flags of a command after its name"
	case token.IsNumber(flag), takesText && similar == "" && !isLong && !shortFlagsPattern().MatchString(word):
		return dashValueError(cmd, reason)
	case s.Hint != "":
	case similar != "" && !guess.MayMeanSemaphore(cmd, flag):
		s = guess.Suggestion{Hint: "did you mean '" + similar + "'?", Example: guess.Example(cmd, similar)}
	default:
		// This invocation's tree has only one top-level command, so look for siblings in a complete tree.
		withSiblings, _, _ := r.commandTree().Find(strings.Fields(CommandName(cmd)))
		s = guess.SuggestFlagOwner(withSiblings, flag)
	}

	if r.line.lacksZnodeValue(cmd) {
		s.Hint = strings.TrimPrefix(s.Hint+"; "+dashValueHint(cmd), "; ")
		s.Hint = strings.Replace(s.Hint, "?; ", "? ", 1)
	}

	s.Hint = cmp.Or(s.Hint, failure.HelpHint(CommandName(cmd)))
	return s.UsageError(cmd, reason)
}

// similarFlag returns the flag of cmd that word is a synonym or a misspelling of, or "".
func similarFlag(cmd *cobra.Command, word string) string {
	word, _, _ = strings.Cut(word, "=")
	name := strings.TrimLeft(word, "-")
	for _, typed := range []string{word, "--" + name} {
		if flag, _ := guess.FlagSynonym(cmd, typed); flag != "" {
			return flag
		}
	}

	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name, f.Shorthand)
		}
	})
	near := similar.Closest(name, names)
	return strings.Repeat("-", min(len(near), 2)) + near
}

// takesZnodeValue reports whether cmd has the arguments PATH [VALUE|-].
func takesZnodeValue(cmd *cobra.Command) bool {
	return spec.Has(cmd, spec.ReadsInput) && spec.Of(cmd).Takes(spec.Word)
}

// lacksZnodeValue reports whether cmd takes a value, and the line has only flags after the path. One of these flags
// may have been meant as the value.
func (in *Invocation) lacksZnodeValue(cmd *cobra.Command) bool {
	tokens := in.parsed.Tokens
	isArgument := func(t token.Token) bool { return t.Kind == token.Argument }
	path := slices.IndexFunc(tokens, isArgument)
	return takesZnodeValue(cmd) && path >= 0 && path < len(tokens)-1 && !slices.ContainsFunc(tokens[path+1:], isArgument)
}

// checkValueReadAsFlag is called when the named flag has an invalid value. It returns an error if the whole
// word was probably meant as znode data: "-very secret" is parsed as -v with the value "ery secret".
func (in *Invocation) checkValueReadAsFlag(cmd *cobra.Command, name string) error {
	if t, ok := in.valueReadAsFlag(cmd, name); ok {
		return dashValueError(cmd, abbreviate(t.Word)+" is read as flag "+t.Name+" with an invalid value")
	}
	return nil
}

// valueReadAsFlag returns the named flag if it is a single word in a line that lacks a znode value.
func (in *Invocation) valueReadAsFlag(cmd *cobra.Command, name string) (token.Token, bool) {
	for _, t := range in.parsed.Tokens {
		attached := t.Value != "" && !strings.HasPrefix(t.Word, "--") && strings.HasSuffix(t.Word, t.Value)
		if t.Is(name) && attached && in.lacksZnodeValue(cmd) {
			return t, true
		}
	}
	return token.Token{}, false
}

// dashValueError returns the usage error for a word that was parsed as a flag but may be a value that starts
// with "-". Where possible, its hint suggests putting "--" before the value.
func dashValueError(cmd *cobra.Command, reason string) error {
	if cmd.HasSubCommands() || spec.Has(cmd, spec.Program) { // here, "--" does not introduce a value
		return UsageErrorf(cmd, "%s", reason)
	}
	return guess.Suggestion{Hint: dashValueHint(cmd)}.UsageError(cmd, reason)
}

func dashValueHint(cmd *cobra.Command) string {
	const hint = "a value that begins with - goes after '--'"
	if takesZnodeValue(cmd) {
		return hint + ", " + valueAfterDash.With(strings.Fields(CommandName(cmd)))
	}
	return hint
}

// abbreviate returns just enough of word for the user to recognize it. The word may be a password or a private
// key, and stderr often goes to a log.
func abbreviate(word string) string {
	const shown = 3 // characters after the dashes
	text := strings.TrimLeft(word, "-")
	for i, r := range text {
		if i >= shown || unicode.IsSpace(r) {
			return strings.TrimSuffix(word, text[i:]) + "…"
		}
	}
	return word
}

// describeInvalidValue explains why value is invalid for flag.
func describeInvalidValue(flag *pflag.Flag, value string, why error) string {
	switch flag.Value.Type() {
	case "int", "int32", "int64", "uint", "uint16", "uint64", "count":
		// pflag does not pass on the cause. If it has rejected an integer, the flag's type cannot hold that value.
		_, err := strconv.ParseInt(value, 0, 64)
		if err == nil || errors.Is(err, strconv.ErrRange) || token.IsNumber(value) {
			return fmt.Sprintf("%q is out of range", value)
		}
		return fmt.Sprintf("must be an integer, got %q", value)
	case "float64":
		_, err := strconv.ParseFloat(value, 64)
		if errors.Is(err, strconv.ErrRange) {
			return fmt.Sprintf("%q is out of range", value)
		}
		return fmt.Sprintf("must be a number, got %q", value)
	case "bool":
		return fmt.Sprintf("%q is neither true nor false", value)
	case "secret": // the value may be the secret itself
		return why.Error()
	}
	if strings.HasPrefix(why.Error(), "not ") { // a phrase such as "not a duration" needs a subject
		return fmt.Sprintf("%q is %v", value, why)
	}
	return fmt.Sprintf("invalid value %q: %v", value, why)
}
