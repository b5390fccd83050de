// Package coord implements the coordination commands: lock, semaphore, elect, barrier, latch, group and counter.
package coord

import (
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "lock", New: newLock},
	{Name: "semaphore", New: newSemaphore},
	{Name: "elect", New: newElect},
	{Name: "barrier", New: newBarrier},
	{Name: "latch", New: newLatch},
	{Name: "group", New: newGroup},
	{Name: "counter", New: newCounter},
}
