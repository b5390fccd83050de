// Package cluster implements the cluster, server and proxy commands, which run ZooKeeper servers or a proxy
// on this machine.
//
// This package is an implementation detail of zooctl and is not meant for other programs.
package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "cluster", New: newCluster},
	{Name: "proxy", New: newProxy},
	{Name: "server", New: newServer},
}

// Commands returns the commands of this package.
func Commands(a *cli.App) []*cobra.Command { return Catalog.Build(a) }
