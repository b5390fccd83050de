package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/line/flagwords"
	"github.com/zooctl/zooctl/cmd/internal/line/habits"
)

// fromZkCli translates a zkCli.sh command to zooctl's. On a terminal it shows the translation, once per shell.
func (a *App) fromZkCli(root *cobra.Command, words []string) []string {
	completes := len(words) > 1 && words[0] == cobra.ShellCompRequestCmd
	if completes { // the last word is being typed, and stays as it is
		last := len(words) - 1
		return slices.Concat(words[:1], a.fromZkCli(root, words[1:last]), words[last:])
	}
	args := flagwords.Arguments(root.PersistentFlags(), words)
	if len(args) == 0 {
		return words
	}
	at := args[0]
	zk, known := habits.ZkCli(words[at])
	if !known {
		return fromNamesake(root, words, at)
	}
	if form := zk.Form(); form != "" && a.CanPrompt() && !a.Shell.shownForms[form] {
		if a.Shell.shownForms == nil {
			a.Shell.shownForms = make(map[string]bool)
		}
		a.Shell.shownForms[form] = true
		a.Notice(words[at] + " is a command of zkCli.sh; zooctl's own is '" + form + "'")
	}
	cmd, _, err := root.Find(zk.Ours())
	if err != nil {
		return words
	}
	cmd.InheritedFlags() // which adds them to the command's own
	return slices.Concat(words[:at], zk.Ours(), zk.Rewrite(cmd.Flags(), words[at+1:]))
}
