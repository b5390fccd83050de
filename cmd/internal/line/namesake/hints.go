package namesake

import "github.com/zooctl/zooctl/internal/advice"

const (
	useOwnTool       advice.Hint = "`cp PATH @DIR/` makes files of a subtree, for the system's own tools"
	grepWithContext  advice.Hint = "for the lines around a match: `get PATH | grep -C N RE`"
	grepBinary       advice.Hint = "for the lines of binary data: `get PATH | grep -a RE`"
	showCzxid        advice.Hint = "`stat PATH` shows the czxid, which identifies a znode"
	showACL          advice.Hint = "`acl get PATH` shows who may do what"
	listAsJSON       advice.Hint = "`ls -l -o json` has all that is known about each child, and `find` selects"
	findParents      advice.Hint = "`find PATH -type d` lists the znodes that have children"
	findPaths        advice.Hint = "`find PATH` prints whole paths"
	findByName       advice.Hint = "`find PATH -name PATTERN` selects by name, and ! before -name leaves out"
	addUpSizes       advice.Hint = "`du PATH` adds up the sizes"
	listTimes        advice.Hint = "`ls -R -l PATH` has times and owners, and --sort"
	showDifferences  advice.Hint = "without --overwrite, cp changes no znode that exists; `diff FROM TO` shows those that differ"
	copyOneSubtree   advice.Hint = "`cp FROM TO` copies one subtree, and TO is the path of the copy"
	moveOneSubtree   advice.Hint = "`mv FROM TO` moves one subtree, and TO is its new path"
	overwriteInstead advice.Hint = "mv replaces nothing: `cp --overwrite FROM TO` changes the znodes that differ"
	checkDestination advice.Hint = "mv replaces nothing, but deletes FROM if TO is equal already; `exists TO` tells whether TO is there"
	diffQuietly      advice.Hint = "the exit status tells: `diff A B >/dev/null` exits with 1 if they differ"
)
