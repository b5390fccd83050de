package unixcompat

import "github.com/zooctl/zooctl/internal/text/hints"

// Hints that suggest an alternative to an unsupported flag of a Unix tool.
const (
	useOwnTool       hints.Hint = "to use a Unix tool that has this flag, first export the subtree as files with `zooctl cp PATH @DIR/`"
	grepWithContext  hints.Hint = "to see the lines around a match, run `zooctl get PATH | grep -C N RE`"
	grepBinary       hints.Hint = "to search binary data as text, run `zooctl get PATH | grep -a RE`"
	showCzxid        hints.Hint = "znodes have no inode number; the closest equivalent is the czxid, which `zooctl stat PATH` shows"
	showACL          hints.Hint = "to see who may access a znode, run `zooctl acl get PATH`"
	listAsJSON       hints.Hint = "this flag of Unix ls is not supported; use `zooctl ls -l -o json` to print all metadata of each child, or `zooctl find PATH` to filter znodes"
	findParents      hints.Hint = "to list only the znodes that have children, run `zooctl find PATH -type d`"
	findPaths        hints.Hint = "to print full paths, run `zooctl find PATH`"
	findByName       hints.Hint = "to select znodes by name, run `zooctl find PATH -name PATTERN`; to exclude them instead, put ! before -name"
	addUpSizes       hints.Hint = "to see the total size of a subtree, run `zooctl du PATH`"
	listTimes        hints.Hint = "to see times and owners, run `zooctl ls -R -l PATH`; add --sort to change the order"
	showDifferences  hints.Hint = "cp does not change existing znodes without --overwrite; run `zooctl diff FROM TO` to see which znodes differ"
	copyOneSubtree   hints.Hint = "this flag of Unix cp is not supported; use `zooctl cp FROM TO`, where TO is the full path of the copy"
	moveOneSubtree   hints.Hint = "this flag of Unix mv is not supported; use `zooctl mv FROM TO`, where TO is the full new path of the znode"
	overwriteInstead hints.Hint = "mv never overwrites znodes: use `zooctl cp --overwrite FROM TO` to overwrite them"
	checkDestination hints.Hint = "omit the flag, because mv never overwrites znodes; to also skip the move when the destination is an identical copy, check first with `zooctl exists TO`"
	diffQuietly      hints.Hint = "use the exit code: `zooctl diff A B >/dev/null` exits with 1 if they differ"
)
