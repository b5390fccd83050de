// Package catalog lists commands by name, so that a line can build the one that it runs. Building
// all of them takes longer than most commands do.
package catalog

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

// Entry is a command below the root, with its subcommands.
type Entry struct {
	Name string
	New  func(*cli.App) *cobra.Command
}

// List is the commands of a package.
type List []Entry

// Build returns all commands of the list.
func (l List) Build(a *cli.App) []*cobra.Command {
	all := make([]*cobra.Command, len(l))
	for i, e := range l {
		all[i] = e.New(a)
	}
	return all
}
