package cmd

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/config"
)

// topics are the pages of help that explain no command.
var topics = []struct {
	name, title string
	write       func(*cli.App)
}{
	{"exit-codes", "The exit codes of all commands", func(a *cli.App) { writeCodes(a.Out, nil) }},
	{"contexts", "The file of contexts, with an example", func(a *cli.App) {
		fmt.Fprintf(a.Out, `A context is a named way to connect. Contexts are in %s.
'zooctl context add' writes them, and so can you. Servers are the only field that a
context must have; flags and variables overrule the others. Secrets are never in the file.

%s`, a.Dirs().ContextFile(), config.Example)
	}},
}

func newHelp(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "help [COMMAND|exit-codes|contexts]",
		Short: "Explain a command, the exit codes, or the file of contexts",
		Long: `Help explains a command: what it does, its flags, two examples, and the exit
codes that it can give. Without a name it lists the commands.`,
		Example: `  zooctl help create
  zooctl help exit-codes`,
		GroupID:     cli.GroupMore,
		Annotations: cli.Local(),
		Args:        cobra.ArbitraryArgs,
		ValidArgsFunction: func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
			at, _, err := cmd.Root().Find(args)
			if err != nil {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			var names []string
			for _, c := range at.Commands() {
				if c.IsAvailableCommand() && strings.HasPrefix(c.Name(), word) {
					names = append(names, c.Name()+"\t"+c.Short)
				}
			}
			for _, t := range topics {
				if len(args) == 0 && strings.HasPrefix(t.name, word) {
					names = append(names, t.name+"\t"+t.title)
				}
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, t := range topics {
				if len(args) == 1 && args[0] == t.name {
					t.write(a)
					return nil
				}
			}
			at := cmd.Root()
			if len(args) > 0 {
				at = Tree() // with what only a shell can run
			}
			for _, word := range args {
				i := slices.IndexFunc(at.Commands(), func(c *cobra.Command) bool { return c.Name() == word || c.HasAlias(word) })
				if i < 0 {
					return cli.UnknownCommand(at, word)
				}
				at = at.Commands()[i]
			}
			showHelp(a, at)
			return nil
		},
	}
}

// showHelp prints the help of cmd to stdout, because the user asked for it.
func showHelp(a *cli.App, cmd *cobra.Command) {
	w := a.Out
	fmt.Fprintf(w, "%s\n\n%s\n", synopsis(cmd), strings.TrimSpace(cmd.Long))
	if cmd.HasAvailableSubCommands() {
		writeCommands(w, cmd)
	}
	if cmd.HasExample() {
		fmt.Fprintf(w, "\nExamples:\n%s\n", cmd.Example)
	}
	if flags := cmd.LocalNonPersistentFlags(); flags.HasAvailableFlags() {
		fmt.Fprintf(w, "\nFlags:\n%s", flags.FlagUsages())
	}
	if cmd.HasParent() {
		if codes := cli.ExitCodesOf(cmd); codes != nil {
			fmt.Fprint(w, "\nExit codes:\n")
			writeCodes(w, codes)
		}
		fmt.Fprint(w, "\n'zooctl help' lists the flags that every command takes.\n")
		return
	}
	fmt.Fprintf(w, "\nFlags of every command; --connect-timeout can be given as ZOOCTL_CONNECT_TIMEOUT, and so on:\n%s", cmd.PersistentFlags().FlagUsages())
	fmt.Fprint(w, "\n'zooctl help COMMAND' explains a command, 'zooctl help exit-codes' the exit codes.\n")
}

// synopsis returns the usage line of cmd.
func synopsis(cmd *cobra.Command) string {
	if !cmd.HasParent() {
		return "zooctl [FLAGS] COMMAND"
	}
	line := "zooctl " + cli.CommandName(cmd)
	if cmd.Annotations["shell"] == "only" {
		line = cli.CommandName(cmd)
	}
	if _, args, ok := strings.Cut(cmd.Use, " "); ok {
		line += " " + args
	}
	if cmd.Annotations["group"] != "" {
		line += " COMMAND"
	}
	return line
}

// writeCommands lists the commands below cmd, by group where they have one.
func writeCommands(w io.Writer, cmd *cobra.Command) {
	list := func(title, id string) {
		fmt.Fprintf(w, "\n%s:\n", title)
		for _, sub := range cmd.Commands() {
			if sub.IsAvailableCommand() && sub.GroupID == id {
				fmt.Fprintf(w, "  %-12s %s\n", sub.Name(), sub.Short)
			}
		}
	}
	if len(cmd.Groups()) == 0 {
		list("Commands", "")
	}
	for _, g := range cmd.Groups() {
		list(g.Title, g.ID)
	}
}

// writeCodes writes the meaning of each of the codes, or of all there are.
func writeCodes(w io.Writer, only []int) {
	for _, c := range cli.ExitCodes {
		if only != nil && !slices.Contains(only, c.Code) {
			continue
		}
		if c.Code == cli.SignalBase {
			number, meaning, _ := strings.Cut(c.Meaning, ": ")
			if only != nil && !slices.Contains(only, 126) {
				meaning, _, _ = strings.Cut(meaning, ";") // it runs no command
			}
			fmt.Fprintf(w, "  %-6s %s\n", number, meaning)
			continue
		}
		fmt.Fprintf(w, "  %-6s %s\n", strconv.Itoa(c.Code), c.Meaning)
	}
}
