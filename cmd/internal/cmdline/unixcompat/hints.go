package unixcompat

import "github.com/zooctl/zooctl/internal/text/hints"

// Hints that suggest an alternative to an unsupported flag of a Unix tool.
const (
	useOwnTool       hints.Hint = "`zooctl cp PATH @DIR/` exports a subtree as files that other tools can read"
	grepWithContext  hints.Hint = "for the lines around a match: `zooctl get PATH | grep -C N RE`"
	grepBinary       hints.Hint = "for the lines of binary data: `zooctl get PATH | grep -a RE`"
	showCzxid        hints.Hint = "znodes have no inode number; the closest equivalent is the czxid, which `zooctl stat PATH` shows"
	showACL          hints.Hint = "`zooctl acl get PATH` shows the permissions"
	listAsJSON       hints.Hint = "`zooctl ls -l -o json` prints all metadata of each child, and `zooctl find` filters znodes"
	findParents      hints.Hint = "`zooctl find PATH -type d` lists the znodes that have children"
	findPaths        hints.Hint = "`zooctl find PATH` prints whole paths"
	findByName       hints.Hint = "`zooctl find PATH -name PATTERN` selects by name, and ! before -name excludes the matches"
	addUpSizes       hints.Hint = "`zooctl du PATH` adds up the sizes"
	listTimes        hints.Hint = "`zooctl ls -R -l PATH` shows times and owners, and accepts --sort"
	showDifferences  hints.Hint = "cp does not change existing znodes without --overwrite; `zooctl diff FROM TO` shows the znodes that differ"
	copyOneSubtree   hints.Hint = "`zooctl cp FROM TO` copies one subtree, and TO is the path of the copy"
	moveOneSubtree   hints.Hint = "`zooctl mv FROM TO` moves one subtree, and TO is its new path"
	overwriteInstead hints.Hint = "mv never overwrites znodes: use `zooctl cp --overwrite FROM TO` to overwrite them"
	checkDestination hints.Hint = "mv never overwrites znodes, but it deletes FROM if TO is already identical; use `zooctl exists TO` to check for the destination first"
	diffQuietly      hints.Hint = "use the exit code: `zooctl diff A B >/dev/null` exits with 1 if they differ"
)
