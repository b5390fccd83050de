// Package zkcompat knows the words of zkCli.sh and other tools: it translates them, or says what to type instead.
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

// Rewritten is a line in zooctl's own words.
type Rewritten struct {
	Words       []string
	Typed, Form string // a command of zkCli.sh that has another name here, and the equivalent to show
	Lasts       bool   // in zkCli.sh the line returns, and leaves a watch
}

// Rewrite translates a command of zkCli.sh, or the flags of a command's namesake. The error is a
// [unixcompat.Refusal], and the words then end with the name of the command.
func Rewrite(root *cobra.Command, words []string) (Rewritten, error) {
	at := token.CommandWord(root, words)
	if at < 0 {
		return Rewritten{Words: words}, nil
	}
	before, name, after := words[:at], words[at], words[at+1:]
	zk, ours := zkCliNamed(name), Ours(name)
	if HasWordFlag(name, after) && InShell(root) {
		ours, after = strings.Fields(zk.withWords), slices.Clone(after)
		for i, word := range after {
			if zk.hasWord(word) {
				after[i] = "-" + word
			}
		}
	}
	cmd, _, err := root.Find(ours)
	if err != nil || cmd == root {
		return Rewritten{Words: words}, nil // cobra reports the unknown command
	}
	flags := token.FlagsOf(cmd)
	lasts := zk.lasts && zk.hasOnlyItsFlags(token.FlagsOf(root), slices.Concat(before, after))
	if zk.ours != "" || zk.replacement != nil {
		after = zk.translate(flags, after)
		ours = withoutOverruled(flags, ours, after)
	} else if tool := spec.Of(cmd).Namesake; tool != "" {
		cmd.InitDefaultHelpFlag()
		after, err = unixcompat.Translate(tool, flags, after)
	}
	return Rewritten{Words: slices.Concat(before, ours, after), Typed: name, Form: zk.Form, Lasts: lasts}, err
}

// InShell reports whether the tree of cmd is that of a line in a shell.
func InShell(cmd *cobra.Command) bool {
	return slices.ContainsFunc(cmd.Root().Commands(), func(c *cobra.Command) bool { return spec.Has(c, spec.ShellOnly) })
}

// Ours returns the words that the name of a command stands for: "rm -r" for deleteall, and else the name.
func Ours(name string) []string {
	if zk := zkCliNamed(name); zk.ours != "" {
		return strings.Fields(zk.ours)
	}
	return []string{name}
}

// withoutOverruled drops the flags from ours to which the line gives a value of its own.
func withoutOverruled(flags token.Flags, ours, line []string) []string {
	tokens := token.Split(flags, line)
	return slices.DeleteFunc(ours, func(word string) bool {
		return slices.ContainsFunc(tokens, func(t token.Token) bool { return t.Kind == token.Flag && t.HasValue && t.Declared == flags(word) })
	})
}

// HasWordFlag reports whether the words after the name of a command have a flag of zkCli.sh such as -add, which
// stands in place of a subcommand.
func HasWordFlag(name string, after []string) bool {
	return slices.ContainsFunc(after, zkCliNamed(name).hasWord)
}

func (zk ZkCliCommand) hasWord(word string) bool { return slices.Contains(zk.Words, word) }

// withTheirs adds the flags that only zkCli.sh has.
func (zk ZkCliCommand) withTheirs(flags token.Flags) token.Flags {
	return func(name string) *pflag.Flag {
		if zk.replacement[name] != nil {
			return token.StandIn(true)
		}
		return flags(name)
	}
}

// hasOnlyItsFlags reports whether words have nothing but arguments, global flags and those of zkCli.sh.
func (zk ZkCliCommand) hasOnlyItsFlags(global token.Flags, words []string) bool {
	return !slices.ContainsFunc(token.Split(zk.withTheirs(global), words), func(t token.Token) bool { return t.Kind == token.Unknown || t.Kind == token.Dash })
}

// translate rewrites the words after the name, for the command of zooctl that has flags.
func (zk ZkCliCommand) translate(flags token.Flags, words []string) []string {
	var line []token.Token
	var args []int
	for rest := token.Split(zk.withTheirs(flags), words); len(rest) > 0; rest = rest[1:] {
		t := rest[0]
		switch replace := zk.replacement[t.Name]; {
		case t.Kind == token.Argument && len(rest) > 1 && zk.drops(t.Value):
			rest = rest[1:] // also after "--": 'deleteall -- /a -b 5' must not delete /5
			continue
		case t.Kind == token.Argument:
			args = append(args, len(line))
		case replace == nil:
		case t.Word != t.Name || !t.HasValue: // such as -batch, which is not -b with the value "atch"
			t.Kind = token.Unknown
		default:
			if t = (token.Token{Kind: token.Flag, Name: replace(t.Value)}); t.Name == "" {
				continue
			}
		}
		line = append(line, t)
	}
	if zk.extra != nil && len(args) == zk.most+1 {
		last := args[zk.most]
		if flag, ok := zk.extra(line[last].Value); ok {
			return append([]string{flag}, token.Join(slices.Delete(line, last, last+1))...)
		}
	}
	return token.Join(line)
}

func (zk ZkCliCommand) drops(flag string) bool {
	return zk.replacement[flag] != nil && zk.replacement[flag]("") == ""
}
