// Package cluster implements the cluster, server and proxy commands, which run ZooKeeper servers or a proxy on this
// machine.
package cluster

import (
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "cluster", New: newCluster},
	{Name: "proxy", New: newProxy},
	{Name: "server", New: newServer},
}
