// Package catalog lists command constructors by name, so that an invocation builds only the command it runs.
// Building all commands takes longer than running most of them.
package catalog

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

// Entry is the name and constructor of a top-level command.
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
