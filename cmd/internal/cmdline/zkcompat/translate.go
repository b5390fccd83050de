// Package zkcompat translates zkCli.sh commands into zooctl commands, and provides hints for the syntax of
// other tools.
package zkcompat

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/unixcompat"
)

// Rewritten is a command line translated into zooctl's syntax.
type Rewritten struct {
	Words        []string
	Typed, Form  string // the command name as typed, and its zooctl equivalent if the name differs
	Lasts        bool   // in zkCli.sh, the command returns immediately and leaves a persistent watch
	LiteralPaths bool   // wildcards in the paths are part of the names
}

// Rewrite translates a zkCli.sh command, or the flags of the Unix tool that a command resembles. Any error is
// a [unixcompat.UnsupportedError]; the returned words then stop after the command name.
func Rewrite(root *cobra.Command, words []string) (Rewritten, error) {
	at := token.CommandWordIndex(root, words)
	if at < 0 {
		return Rewritten{Words: words}, nil
	}

	before, name, after := words[:at], words[at], words[at+1:]
	zk, native := lookupZkCli(name), NativeWords(name)
	if HasLongFlag(name, after) && InShell(root) {
		native, after = strings.Fields(zk.longFlagCommand), slices.Clone(after)
		for i, word := range after {
			if zk.isLongFlag(word) {
				after[i] = "-" + word
			}
		}
	}

	cmd, _, err := root.Find(native)
	if err != nil || cmd == root {
		return Rewritten{Words: words}, nil // cobra reports the unknown command
	}

	flags := token.FlagsOf(cmd)
	if zk.checkFlag != nil {
		for _, t := range token.Split(zk.withZkCliFlags(flags), after) {
			if err := zk.checkFlag(t); err != nil {
				return Rewritten{Words: slices.Concat(before, native)}, err
			}
		}
	}

	lasts := zk.persistent && zk.hasOnlyZkCliFlags(token.FlagsOf(root), slices.Concat(before, after))
	if zk.nativeCommand != "" || zk.flagTranslators != nil {
		after = zk.translate(flags, after)
		native = withoutOverridden(flags, native, after)
	} else if tool := spec.Of(cmd).Namesake; tool != "" {
		cmd.InitDefaultHelpFlag()
		after, err = unixcompat.Translate(tool, flags, after)
	}
	return Rewritten{Words: slices.Concat(before, native, after), Typed: name, Form: zk.Form, Lasts: lasts, LiteralPaths: zk.literalPaths}, err
}

// InShell reports whether cmd belongs to a command tree built for the shell.
func InShell(cmd *cobra.Command) bool {
	return slices.ContainsFunc(cmd.Root().Commands(), func(c *cobra.Command) bool { return spec.Has(c, spec.ShellOnly) })
}

// NativeWords returns the zooctl words for a command name, such as "rm -r" for deleteall. Other names are
// returned unchanged.
func NativeWords(name string) []string {
	if zk := lookupZkCli(name); zk.nativeCommand != "" {
		return strings.Fields(zk.nativeCommand)
	}
	return []string{name}
}

// withoutOverridden removes from native the implied flags that line sets explicitly.
func withoutOverridden(flags token.FlagLookup, native, line []string) []string {
	tokens := token.Split(flags, line)
	return slices.DeleteFunc(native, func(word string) bool {
		return slices.ContainsFunc(tokens, func(t token.Token) bool { return t.Kind == token.Flag && t.HasValue && t.Declared == flags(word) })
	})
}

// HasLongFlag reports whether the arguments contain a single-dash long flag of zkCli.sh, such as -add, which
// acts as a subcommand.
func HasLongFlag(name string, after []string) bool {
	return slices.ContainsFunc(after, lookupZkCli(name).isLongFlag)
}

func (zk ZkCliCommand) isLongFlag(word string) bool { return slices.Contains(zk.Words, word) }

// withZkCliFlags extends flags with those that only zkCli.sh has.
func (zk ZkCliCommand) withZkCliFlags(flags token.FlagLookup) token.FlagLookup {
	return func(name string) *pflag.Flag {
		if zk.flagTranslators[name] != nil {
			return token.StubFlag(true)
		}
		return flags(name)
	}
}

// hasOnlyZkCliFlags reports whether words contains only arguments, global flags and flags specific to
// zkCli.sh.
func (zk ZkCliCommand) hasOnlyZkCliFlags(global token.FlagLookup, words []string) bool {
	return !slices.ContainsFunc(token.Split(zk.withZkCliFlags(global), words), func(t token.Token) bool { return t.Kind == token.Unknown || t.Kind == token.DoubleDash })
}

// translate rewrites a zkCli.sh command's arguments. flags are those of the equivalent zooctl command.
func (zk ZkCliCommand) translate(flags token.FlagLookup, words []string) []string {
	var line []token.Token
	var args []int
	for rest := token.Split(zk.withZkCliFlags(flags), words); len(rest) > 0; rest = rest[1:] {
		t := rest[0]
		switch replace := zk.flagTranslators[t.Name]; {
		case t.Kind == token.Argument && len(rest) > 1 && zk.dropsFlag(t.Value):
			rest = rest[1:] // drop the flag and its value even after "--": 'deleteall -- /a -b 5' must not delete /5
			continue
		case t.Kind == token.Argument:
			args = append(args, len(line))
		case replace == nil:
		// The value must be a separate word: -batch is not -b with the value "atch".
		case t.Word != t.Name || !t.HasValue:
			t.Kind = token.Unknown
		default:
			t = (token.Token{Kind: token.Flag, Name: replace(t.Value)})
			if t.Name == "" {
				continue
			}
		}
		line = append(line, t)
	}

	if zk.extraArgToFlag != nil && len(args) == zk.maxArgs+1 {
		last := args[zk.maxArgs]
		if flag, ok := zk.extraArgToFlag(line[last].Value); ok {
			return append([]string{flag}, token.Join(slices.Delete(line, last, last+1))...)
		}
	}

	if !slices.ContainsFunc(words, func(word string) bool { return zk.flagTranslators[word] != nil }) {
		return words // error messages depend on whether a value was attached to its flag
	}
	return token.Join(line)
}

func (zk ZkCliCommand) dropsFlag(flag string) bool {
	return zk.flagTranslators[flag] != nil && zk.flagTranslators[flag]("") == ""
}
