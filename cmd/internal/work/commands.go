// Package work implements the queue, pool and status commands.
package work

import (
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "queue", New: newQueue},
	{Name: "pool", New: newPool},
	{Name: "status", New: newStatus},
}
