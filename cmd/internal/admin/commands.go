// Package admin implements the commands that manage connection settings and administer ensembles, such as context,
// health, doctor and reconfig.
package admin

import (
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "health", New: newHealth},
	{Name: "top", New: newTop},
	{Name: "context", New: newContext},
	{Name: "bench", New: newBench},
	{Name: "doctor", New: newDoctor},
	{Name: "disk", New: newDisk},
	{Name: "sessions", New: newSessions},
	{Name: "admin", New: newAdmin},
	{Name: "config", New: newConfig},
	{Name: "reconfig", New: newReconfig},
}
