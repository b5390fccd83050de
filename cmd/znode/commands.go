// Package znode holds the commands that read, write and watch znodes.
package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

// Commands returns the commands of this package.
func Commands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{
		newLs(a),
		newFind(a),
		newGrep(a),
		newDu(a),
		newCount(a),
		newTree(a),
		newGet(a),
		newSet(a),
		newUpdate(a),
		newEdit(a),
		newTxn(a),
		newTouch(a),
		newCreate(a),
		newMkdir(a),
		newRm(a),
		newACL(a),
		newQuota(a),
		newWhoAmI(a),
		newStat(a),
		newSync(a),
		newExists(a),
		newWatch(a),
		newWait(a),
		newMirror(a),
		newExport(a),
		newImport(a),
		newUndo(a),
		newDiff(a),
		newPlan(a),
		newApply(a),
		newCp(a),
		newMv(a),
	}
}
