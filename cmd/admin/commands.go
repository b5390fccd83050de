// Package admin holds the commands that manage connections and look after ensembles.
package admin

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

// Commands returns the commands of this package.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{newHealth(a), newTop(a), newContext(a), newBench(a), newDoctor(a), newDisk(a), newSessions(a), newAdmin(a), newConfig(a), newReconfig(a)}
}
