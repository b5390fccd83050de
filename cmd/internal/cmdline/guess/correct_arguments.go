package guess

import (
	"os"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

var plainName = lazyregexp.New(`^\w[\w.:@-]*$`)

// flagForArgument returns the flag that a surplus second argument of cmd stands for, or "". certain is false if
// the argument could also mean something else.
func flagForArgument(cmd *cobra.Command, arg string) (flag string, certain bool) {
	switch name, isNumber := fullName(cmd), token.IsNumber(arg); {
	case name == "elect run" && plainName().MatchString(arg): // it may be a misplaced part of the program, such as sudo
		return "--id", false
	case name == "semaphore run" && isNumber:
		return "--permits", true
	case isOneOf(name, "barrier enter|barrier run|group wait") && isNumber:
		return "-n", true
	case name == "queue pop" && isNumber: // a timeout for redis-cli's blpop, but a count for lpop
		return "-w", false
	case name == "context add" && hostAndPort().MatchString(arg): // with --from, it is a file name
		return "--servers", false
	}
	return "", false
}

// startsProgram reports whether words, which follow the given tokens, are a program that lacks its "--".
func startsProgram(cmd *cobra.Command, before []token.Token, words []string) bool {
	args := argumentIndexes(cmd, before)
	if len(args) == 0 || !needsProgram(cmd) || spec.Of(cmd).Takes(spec.Word) || hasFlag(before, "command") ||
		strings.HasPrefix(words[0], "-") || slices.Contains(words, "--") || isVerb(cmd.Parent(), words[0]) {
		return false
	}
	flag, _ := flagForArgument(cmd, words[0])
	return flag == "" || len(args) > 1 || (len(words) > 1 && !token.IsNumber(words[0]))
}

// correctArguments corrects surplus, missing and swapped arguments.
func (c corrector) correctArguments(cmd *cobra.Command, tokens []token.Token) []token.Token {
	args := argumentIndexes(cmd, tokens)
	if len(args) == 2 && args[1] == args[0]+1 { // after a flag, the word was probably meant as that flag's value
		value := tokens[args[1]].Value
		name, certain := flagForArgument(cmd, value)
		if flag := token.FlagsOf(cmd)(name); flag != nil && !hasFlag(tokens, flag.Name) && (certain || c.suggests()) {
			tokens[args[1]] = token.Token{Kind: token.Flag, Name: name, Word: name, Declared: flag, Value: value, HasValue: true}
		}
	}

	switch {
	case !c.suggests():
	case lacksProgram(cmd, tokens) && spec.Has(cmd.Parent(), spec.ImpliesRun):
		return append(tokens, token.Token{Kind: token.DoubleDash}, token.Token{Value: "CMD"})
	case lacksValue(cmd, tokens) && c.hint.HasInput:
		return append(tokens, token.Token{Value: "-"})
	case TakesFileAndPath(cmd):
		return c.correctFileAndPath(tokens, args)
	}
	return tokens
}

// TakesFileAndPath reports whether cmd has the arguments FILE|- [PATH], which users tend to swap.
func TakesFileAndPath(cmd *cobra.Command) bool {
	return spec.Has(cmd, spec.ReadsInput) && spec.Of(cmd).KindAt(1) == spec.Znode
}

func (c corrector) correctFileAndPath(tokens []token.Token, args []int) []token.Token {
	isFile := func(name string) bool {
		_, err := os.Stat(name)
		return err == nil || name == "-"
	}
	isZnode := func(name string) bool { return path.IsAbs(name) && path.Ext(name) == "" && !isFile(name) }

	switch {
	case len(args) == 2 && isZnode(tokens[args[0]].Value) && isFile(tokens[args[1]].Value):
		tokens[args[0]], tokens[args[1]] = tokens[args[1]], tokens[args[0]]
	case c.hint.HasInput && (len(args) == 0 || (len(args) == 1 && isZnode(tokens[args[0]].Value))):
		return slices.Insert(tokens, 0, token.Token{Value: "-"})
	}
	return tokens
}
