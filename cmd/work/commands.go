// Package work holds the commands of queues and worker pools, and the status of all recipes.
package work

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

// Commands returns the commands of this package.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{
		newQueue(a),
		newPool(a),
		newStatus(a),
	}
}
