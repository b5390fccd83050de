// Package habits knows the words of zkCli.sh and other tools: it translates them, or says what to type instead.
package habits

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/line/namesake"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/cmd/internal/line/token"
)

// Rewritten is a line in zooctl's own words.
type Rewritten struct {
	Words       []string
	Typed, Form string // a command of zkCli.sh that has another name here, and the equivalent to show
}

// Rewrite translates a command of zkCli.sh, or the flags of a command's namesake. The error is a
// [namesake.Refusal], and the words then end with the name of the command.
func Rewrite(root *cobra.Command, words []string) (Rewritten, error) {
	at := token.CommandWord(root, words)
	if at < 0 {
		return Rewritten{Words: words}, nil
	}
	before, name, after := words[:at], words[at], words[at+1:]
	ours := Ours(name)
	cmd, _, err := root.Find(ours)
	if err != nil || cmd == root {
		return Rewritten{Words: words}, nil // cobra reports the unknown command
	}
	zk, isZkCli := zkCliWords[name]
	if isZkCli {
		after = zk.translate(token.FlagsOf(cmd), after)
	} else if tool := spec.Of(cmd).Namesake; tool != "" {
		cmd.InitDefaultHelpFlag()
		after, err = namesake.Translate(tool, token.FlagsOf(cmd), after)
	}
	return Rewritten{Words: slices.Concat(before, ours, after), Typed: name, Form: zk.form}, err
}

// Ours returns the words that the name of a command stands for: "rm -r" for deleteall, and else the name.
func Ours(name string) []string {
	if zk, known := zkCliWords[name]; known {
		return strings.Fields(zk.ours)
	}
	return []string{name}
}

// translate rewrites the words after the name, for the command of zooctl that has flags.
func (zk zkCliCommand) translate(flags token.Flags, words []string) []string {
	withTheirs := func(name string) *pflag.Flag {
		if zk.flags[name] != nil {
			return token.StandIn(true)
		}
		return flags(name)
	}
	var line []token.Token
	var args []int
	for rest := token.Split(withTheirs, words); len(rest) > 0; rest = rest[1:] {
		t := rest[0]
		switch replace := zk.flags[t.Name]; {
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

func (zk zkCliCommand) drops(flag string) bool {
	return zk.flags[flag] != nil && zk.flags[flag]("") == ""
}
