//go:build unix

package e2e_test

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
)

// allCommands returns every command, except those that only group subcommands.
func allCommands() (all []*cobra.Command) {
	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) { all = append(all, c) })
	return all
}

// invokes reports whether a command line runs c.
func invokes(line string, c *cobra.Command) bool {
	found, _, err := c.Root().Find(strings.Fields(line))
	return err == nil && found == c
}

// derivedLine builds a command line from the declaration of c, so that most commands need no entry in the tests' tables.
// Each znode argument is path, and each required word is "1". It returns false if c needs a file or a program.
func derivedLine(c *cobra.Command, path string) (line string, ok bool) {
	if spec.Has(c, spec.Program) {
		return "", false
	}

	line = cli.CommandName(c)
	for _, arg := range spec.Of(c).Args {
		switch {
		case arg.Kind.IsZnode():
			line += " " + path
		case arg.Optional:
			return line, true
		case arg.Kind == spec.Word:
			line += " 1"
		default:
			return "", false
		}
	}
	return line, true
}

// commandsWithFlag returns the commands that have the given flag, keyed by name.
func commandsWithFlag(flag string) map[string]*cobra.Command {
	found := map[string]*cobra.Command{}
	for _, c := range allCommands() {
		if c.Flags().Lookup(flag) != nil {
			found[cli.CommandName(c)] = c
		}
	}
	return found
}
