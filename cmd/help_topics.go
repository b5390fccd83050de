package cmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/config"
)

// topics are the pages of help that explain no command.
var topics = []struct {
	name, title string
	write       func(p *helpPage, a *cli.App, root *cobra.Command)
}{
	{"commands", "All commands, each in a line", func(p *helpPage, _ *cli.App, root *cobra.Command) {
		p.prose("'zooctl help COMMAND' explains a command.")
		p.commands(root)
	}},
	{"flags", "The flags of every command, from --servers to --tls-ca-password", func(p *helpPage, _ *cli.App, root *cobra.Command) {
		p.prose(root.Long + "\n\nA variable can stand for a flag: ZOOCTL_CONNECT_TIMEOUT for --connect-timeout, and so on.")
		p.heading("Flags of every command")
		p.flags(root.PersistentFlags())
	}},
	{"keys", "The prompt of the shell, and its keys", (*helpPage).prompt},
	{"output", "Terminals, pipes, JSON and YAML", func(p *helpPage, _ *cli.App, _ *cobra.Command) { p.prose(outputHelp) }},
	{"exit-codes", "The exit codes of all commands", func(p *helpPage, _ *cli.App, _ *cobra.Command) { p.codes(nil) }},
	{"contexts", "The file of contexts, with an example", (*helpPage).contexts},
}

const outputHelp = `On a terminal, tables fit the window, and -o wide shows all of them. A long answer to a
typed command goes to $ZOOCTL_PAGER, $PAGER or less; PAGER=cat turns that off. A pipe gets every
row, with tabs between the cells, and the exact bytes of values.

-o json prints one document, and -o yaml the same data. Each zxid and session id that is a number
has a string beside it, such as czxid_hex: jq and JavaScript round large numbers.

These commands print one line of JSON, or one YAML document, for each event:

  watch, elect watch, group watch, top, cluster logs, disk log, diff, plan, apply --dry-run, apply --watch, import --dry-run, cp --dry-run, mv --dry-run, pool submit, pool wait --follow, pool status --follow, status --follow, queue pop

'export' prints its file format, which in JSON is a line for each znode. 'help' and 'completion' print
text. A command that runs a program leaves stdout to it, and one without an answer prints nothing.`

// everyday are the commands that help begins with.
var everyday = []string{"demo", "shell", "browse", "ls", "get", "set", "create", "rm", "watch", "lock", "health"}

// overview is the first page of help: the everyday commands, and the names of all others.
func (p *helpPage) overview(root *cobra.Command) {
	p.prose(synopsis(root))
	p.heading("Everyday commands")
	for _, name := range everyday {
		i := slices.IndexFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == name })
		p.item(name, commandColumn, root.Commands()[i].Short)
	}
	p.WriteString("\n")
	for _, g := range root.Groups() {
		var names []string
		for _, c := range root.Commands() {
			if c.IsAvailableCommand() && c.GroupID == g.ID {
				names = append(names, c.Name())
			}
		}
		p.WriteString(g.Title + ":\n")
		p.hanging("  ", strings.Join(names, " "))
	}
	p.prose("\n'zooctl help COMMAND' explains a command, 'zooctl help TOPIC' one of these:")
	for _, t := range topics {
		p.item(t.name, commandColumn, t.title)
	}
}

func (p *helpPage) contexts(a *cli.App, _ *cobra.Command) {
	p.prose("A context is a named way to connect. Contexts are in " + a.Dirs().ContextFile() + `.
'zooctl context add' writes them, and so can you. Servers are the only field that a
context must have; flags and variables overrule the others. Secrets are never in the file.
`)
	for line := range strings.Lines(config.Example) {
		field, comment, ok := strings.Cut(line, "# ")
		if ok && len(line) > p.width {
			p.comment(strings.TrimSuffix(field, strings.TrimLeft(field, " ")), strings.TrimSpace(comment))
			line = strings.TrimRight(field, " ") + "\n"
		}
		p.WriteString(line)
	}
}
