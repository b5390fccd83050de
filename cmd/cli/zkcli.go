package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// fromZkCli translates a zkCli.sh command to zooctl's. On a terminal it shows the translation, once per shell.
func (a *App) fromZkCli(root *cobra.Command, words []string) []string {
	completes := len(words) > 1 && words[0] == cobra.ShellCompRequestCmd
	if completes { // the last word is being typed, and stays as it is
		last := len(words) - 1
		return slices.Concat(words[:1], a.fromZkCli(root, words[1:last]), words[last:])
	}
	args := arguments(root.PersistentFlags(), words)
	if len(args) == 0 {
		return words
	}
	at := args[0]
	zk, known := zkCliWords[words[at]]
	if !known {
		return fromNamesake(root, words, at)
	}
	if zk.form != "" && a.CanPrompt() && !a.Shell.toldForms[zk.form] {
		if a.Shell.toldForms == nil {
			a.Shell.toldForms = make(map[string]bool)
		}
		a.Shell.toldForms[zk.form] = true
		a.Notice(words[at] + " is a command of zkCli.sh; zooctl's own is '" + zk.form + "'")
	}
	ours := strings.Fields(zk.ours)
	cmd, _, err := root.Find(ours)
	if err != nil {
		return words
	}
	return slices.Concat(words[:at], ours, zk.rewrite(cmd, words[at+1:]))
}

// rewrite translates the arguments of a zkCli.sh command for cmd.
func (zk zkCliWord) rewrite(cmd *cobra.Command, words []string) []string {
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
	cmd.InheritedFlags() // which adds them to the command's own
	if args := arguments(cmd.Flags(), line); zk.extra != nil && len(args) == zk.most+1 {
		last := args[zk.most]
		if flag, ok := zk.extra(line[last]); ok {
			line = slices.Insert(slices.Delete(line, last, last+1), 0, flag)
		}
	}
	return line
}

// arguments returns the indexes of the words that are neither flags nor values of flags.
func arguments(flags *pflag.FlagSet, words []string) []int {
	var found []int
	for i := 0; i < len(words); i++ {
		switch word := words[i]; {
		case word == "--":
			for i++; i < len(words); i++ {
				found = append(found, i)
			}
		case len(word) < 2 || word[0] != '-':
			found = append(found, i)
		case takesNext(flags, word):
			i++
		}
	}
	return found
}

// takesNext reports whether the value of a flag is the next word.
func takesNext(flags *pflag.FlagSet, word string) bool {
	if name, long := strings.CutPrefix(word, "--"); long {
		f := flags.Lookup(name) // none for NAME=VALUE
		return f != nil && f.NoOptDefVal == ""
	}
	for i := 1; i < len(word); i++ {
		if f := flags.ShorthandLookup(word[i : i+1]); f == nil || f.NoOptDefVal == "" {
			return f != nil && i == len(word)-1
		}
	}
	return false
}
