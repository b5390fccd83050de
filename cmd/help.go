package cmd

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// Help text is wrapped to the terminal width, within these limits.
const (
	minHelpWidth     = 40
	defaultHelpWidth = 80
	maxHelpWidth     = 100
)

// commandColumn is where the description of a command starts in a list.
const commandColumn = 15

func newHelp(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "help [COMMAND|TOPIC|WORD]",
		Aliases: []string{"?"},
		Short:   "Explain a command or a topic",
		Long: `Explain a command or a topic, with examples.

Without an argument, help lists the commands and topics. In the interactive shell, it lists the key
bindings instead. If the argument is not a command or topic, help searches all pages for it.`,
		Example: `  zooctl help lock run
  zooctl help patterns
  zooctl help backup`,
		GroupID:     cli.GroupMore,
		Annotations: spec.Local(spec.Word.ZeroOrMore()),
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
			if len(args) == 0 && a.Shell.Typed != nil { // in the interactive shell
				args = []string{"keys"}
			}

			if len(args) == 0 {
				return showHelp(cmd.Context(), a, cmd.Root())
			}
			return showNamedHelp(cmd.Context(), a, cmd.Root(), args)
		},
	}
}

// showHelp prints the help page of cmd to stdout.
func showHelp(ctx context.Context, a *cli.App, cmd *cobra.Command) error {
	return showPage(ctx, a, func(p *helpPage) { p.writeCommand(cmd) })
}

// showPage builds a help page with fill and prints it, through a pager if necessary.
func showPage(ctx context.Context, a *cli.App, fill func(*helpPage)) error {
	columns, _ := a.IO.Window()
	p := helpPage{width: min(max(cmp.Or(columns, defaultHelpWidth), minHelpWidth), maxHelpWidth)}
	fill(&p)
	return a.IO.Paged(ctx, func(w io.Writer) error {
		_, err := io.WriteString(w, p.String())
		return err
	})
}

// writeCommand writes the help page of cmd.
func (p *helpPage) writeCommand(cmd *cobra.Command) {
	if !cmd.HasParent() {
		p.writeOverview(cmd)
		return
	}

	text := splitDescription(cmd.Long)
	p.writeProse(text.purpose + "\n\n" + synopsis(cmd))
	if len(cmd.Aliases) > 0 {
		p.writeHangingIndent("Aliases: ", strings.Join(cmd.Aliases, ", "))
	}

	if cmd.HasExample() {
		p.writeHeading("Examples")
		for line := range strings.SplitSeq(cmd.Example, "\n") {
			p.writeExample(line)
		}
	}

	if cmd.HasAvailableSubCommands() {
		p.writeSubcommands(cmd)
	}
	if text.details != "" {
		p.writeProse("\n" + text.details)
	}

	p.writeCommandFlags(cmd)
	if text.exitCodes != "" {
		p.writeHeading("Exit codes")
		p.writeProse(text.exitCodes)
	}

	p.writeProse("\nMore in 'zooctl help …': " + strings.Join(relatedPages(cmd), ", "))
}

// descriptionSections is a command's Long description, split into the sections of its help page.
type descriptionSections struct {
	purpose   string // the first paragraph
	details   string
	exitCodes string // the lines after "Exit codes:", which give command-specific meanings
}

func splitDescription(long string) (text descriptionSections) {
	long, text.exitCodes, _ = strings.Cut(strings.TrimSpace(long), "\n\nExit codes:\n")
	text.purpose, text.details, _ = strings.Cut(long, "\n\n")
	return text
}

// relatedPages returns the help pages that cmd's page refers to: its command group and the relevant topics.
func relatedPages(cmd *cobra.Command) (names []string) {
	if cmd.Parent().HasParent() {
		names = append(names, cli.CommandName(cmd.Parent()))
	}
	for _, t := range topicsOf(cmd) {
		names = append(names, t.name)
	}
	return append(names, "flags", "exit-codes")
}

// synopsis returns the usage line of cmd.
func synopsis(cmd *cobra.Command) string {
	if !cmd.HasParent() {
		return "zooctl [FLAGS] COMMAND"
	}
	line := "zooctl " + cli.CommandName(cmd)
	if spec.Has(cmd, spec.ShellOnly) {
		line = cli.CommandName(cmd)
	}

	if _, args, ok := strings.Cut(cmd.Use, " "); ok {
		line += " " + args
	}
	if spec.Has(cmd, spec.Group) {
		line += " COMMAND"
	}
	return line
}

// writeSubcommands lists the subcommands of cmd, under group headings if cmd has groups.
func (p *helpPage) writeSubcommands(cmd *cobra.Command) {
	list := func(title, id string) {
		p.writeHeading(title)
		for _, sub := range cmd.Commands() {
			if sub.IsAvailableCommand() && sub.GroupID == id {
				p.writeItem(sub.Name(), commandColumn, sub.Short)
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

// writeExitCodes lists exit codes with their meanings. If only is not nil, it restricts the list to those
// codes.
func (p *helpPage) writeExitCodes(only []int) {
	const column = 9
	for _, c := range exit.Meanings {
		if only != nil && !slices.Contains(only, c.Code) {
			continue
		}

		if c.Code == cli.SignalBase {
			number, meaning, _ := strings.Cut(c.Meaning, ": ")
			if only != nil && !slices.Contains(only, exit.CannotRun) {
				meaning, _, _ = strings.Cut(meaning, ";") // omit the part about child processes; this command runs none
			}
			p.writeItem(number, column, meaning)
			continue
		}

		p.writeItem(strconv.Itoa(c.Code), column, c.Meaning)
	}
}
