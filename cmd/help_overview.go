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
	{"Znodes", "tree browse stat exists wait find grep du edit update cp mv acl undo"},
	{"Backups and configuration", "export import diff apply mirror"},
	{"Coordinating jobs across machines", "lock elect semaphore barrier queue pool group counter status"},
	{"Development and tests", "demo cluster proxy"},
	{"Connections and administration", "context health doctor top sessions admin disk"},
}

// writeOverview adds the page that 'zooctl --help' shows.
func (p *helpPage) writeOverview(root *cobra.Command) {
	p.writeProse(root.Long + "\n\n" + synopsis(root))

	p.writeHeading("Examples")
	for line := range strings.SplitSeq(root.Example, "\n") {
		p.writeExample(line)
	}

	p.writeHeading("Common flags")
	p.writeFlags(namedFlags(root.PersistentFlags(), []string{"servers", "context", "output"}))
	p.writeProse("\nThe environment variable ZOOCTL_SERVERS or a saved context can replace -z.")

	others := slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool { return !c.IsAvailableCommand() })
	for _, section := range mainCommands {
		p.writeHeading(section.title)
		for name := range strings.FieldsSeq(section.names) {
			if i := slices.IndexFunc(others, func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
				p.writeItem(name, commandColumn, others[i].Short)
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

	p.writeHeading("Other commands")
	p.writeHangingIndent("  ", strings.Join(otherNames, ", "))
	p.writeHeading("Help topics")
	p.writeHangingIndent("  ", strings.Join(topicNames, ", "))
	p.writeProse("\nRun 'zooctl help COMMAND' for usage, or 'zooctl help WORD' to search the help.")
	p.writeProse("The manual is at " + manualURL)
}
