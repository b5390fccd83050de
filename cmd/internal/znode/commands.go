// Package znode implements the commands that read, write and watch znodes.
package znode

import (
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{
	{Name: "ls", New: newLs},
	{Name: "find", New: newFind},
	{Name: "grep", New: newGrep},
	{Name: "du", New: newDu},
	{Name: "count", New: newCount},
	{Name: "tree", New: newTree},
	{Name: "get", New: newGet},
	{Name: "set", New: newSet},
	{Name: "update", New: newUpdate},
	{Name: "edit", New: newEdit},
	{Name: "txn", New: newTxn},
	{Name: "touch", New: newTouch},
	{Name: "create", New: newCreate},
	{Name: "mkdir", New: newMkdir},
	{Name: "rm", New: newRm},
	{Name: "acl", New: newACL},
	{Name: "quota", New: newQuota},
	{Name: "whoami", New: newWhoAmI},
	{Name: "stat", New: newStat},
	{Name: "sync", New: newSync},
	{Name: "exists", New: newExists},
	{Name: "watch", New: newWatch},
	{Name: "wait", New: newWait},
	{Name: "mirror", New: newMirror},
	{Name: "export", New: newExport},
	{Name: "import", New: newImport},
	{Name: "undo", New: newUndo},
	{Name: "diff", New: newDiff},
	{Name: "plan", New: newPlan},
	{Name: "apply", New: newApply},
	{Name: "cp", New: newCp},
	{Name: "mv", New: newMv},
}
