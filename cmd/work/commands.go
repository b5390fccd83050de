// Package work (not for other programs) implements the queue, pool and status commands.
package work

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "queue", New: newQueue},
	{Name: "pool", New: newPool},
	{Name: "status", New: newStatus},
}

// Commands returns the commands of this package.
func Commands(a *cli.App) []*cobra.Command { return Catalog.Build(a) }
