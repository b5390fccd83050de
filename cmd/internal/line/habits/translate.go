// Package habits knows the words of zkCli.sh and other tools: it translates them, or says what to type instead.
package habits

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/line/flagwords"
)

// ZkCli returns the command of zkCli.sh with a name.
func ZkCli(name string) (Command, bool) {
	zk, known := zkCliWords[name]
	return zk, known
}

// Ours returns the words of the zooctl command: rm -r.
func (zk Command) Ours() []string { return strings.Fields(zk.ours) }

// Form returns the equivalent to show to the user, or "" if the name is the same.
func (zk Command) Form() string { return zk.form }

// Rewrite translates the arguments for the zooctl command, which has flags.
func (zk Command) Rewrite(flags *pflag.FlagSet, words []string) []string {
	var line []string
	for i := 0; i < len(words); i++ {
		replace, known := zk.flags[words[i]]
		if !known || i+1 == len(words) {
			line = append(line, words[i])
			continue
		}
		i++
		if flag := replace(words[i]); flag != "" {
			line = append(line, flag)
		}
	}
	if args := flagwords.Arguments(flags, line); zk.extra != nil && len(args) == zk.most+1 {
		last := args[zk.most]
		if flag, ok := zk.extra(line[last]); ok {
			line = slices.Insert(slices.Delete(line, last, last+1), 0, flag)
		}
	}
	return line
}
