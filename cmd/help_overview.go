package cmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// mainCommands are the commands that 'zooctl --help' lists with a description, grouped by purpose. All other
// commands are listed by name only.
var mainCommands = []struct{ title, names string }{
	{"Everyday commands", "shell ls get set create rm watch"},
	{"Znodes", "tree browse stat find grep du edit cp mv acl undo"},
	{"Backups and configuration", "export import diff apply mirror"},
	{"Coordinating jobs across machines", "lock elect semaphore barrier queue pool group counter status"},
	{"Development and tests", "demo cluster proxy"},
	{"Connections and administration", "context health doctor top sessions admin"},
}

// overview adds the page that 'zooctl --help' shows.
func (p *helpPage) overview(root *cobra.Command) {
	p.prose(root.Long + "\n\n" + synopsis(root))
	others := slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool { return !c.IsAvailableCommand() })
	for _, section := range mainCommands {
		p.heading(section.title)
		for name := range strings.FieldsSeq(section.names) {
			if i := slices.IndexFunc(others, func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
				p.item(name, commandColumn, others[i].Short)
				others = slices.Delete(others, i, i+1)
			}
		}
	}
	var otherNames, topicNames []string
	for _, c := range others {
		otherNames = append(otherNames, c.Name())
	}
	for _, t := range topics {
		topicNames = append(topicNames, t.name)
	}
	p.heading("Other commands")
	p.hanging("  ", strings.Join(otherNames, ", "))
	p.heading("Help topics")
	p.hanging("  ", strings.Join(topicNames, ", "))
	p.heading("Common flags")
	p.flags(namedFlags(root.PersistentFlags(), []string{"servers", "context", "output"}))
	p.heading("Examples")
	for line := range strings.SplitSeq(root.Example, "\n") {
		p.example(line)
	}
	p.prose("\nRun 'zooctl help COMMAND' for usage, or 'zooctl help WORD' to search the help.")
}
