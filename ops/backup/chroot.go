package backup

import (
	"cmp"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// chrootPrefix marks the chroot in the data field of a header that has no chroot field.
const chrootPrefix = "chroot="

// chroot returns the chroot stored in a header record, or "".
func (r *record) chroot() string {
	chroot := r.Chroot
	if inData, ok := strings.CutPrefix(string(r.Data), chrootPrefix); ok && chroot == "" {
		chroot = inData
	}

	if chroot == "/" || ops.CheckPath(chroot) != nil {
		return ""
	}
	return chroot
}

// RecordedChroot returns the chroot under which an export file or directory was written, or "". It also returns ""
// for a tree that this process has read from an ensemble.
func RecordedChroot(t Tree) string {
	if isLive(t) {
		return ""
	}
	return chrootOf(t)
}

// chrootOf returns the chroot that a tree's paths are relative to, or "" if there is none or it is unknown.
func chrootOf(t Tree) string {
	switch t := t.(type) {
	case *Subtree:
		return strings.TrimSuffix(t.Conn.Absolute("/"), "/")
	case *File:
		return t.chroot
	case *Move:
		return t.chroot
	case *mergedTree:
		return t.chroot
	case *Folder:
		return t.dir.Chroot()
	case *filteredTree:
		return chrootOf(t.Tree)
	}
	return ""
}

// isLive reports whether this process read the tree from an ensemble, in which case the user chose the chroot
// explicitly.
func isLive(t Tree) bool {
	switch t := t.(type) {
	case *Subtree, *Move:
		return true
	case *File:
		return t.live
	case *filteredTree:
		return isLive(t.Tree)
	}
	return false
}

// isRestore reports whether importing t to path on c puts it at its own full path. path is [ImportOptions.Path].
func isRestore(c *ops.Conn, t Tree, path string) bool {
	// The caller's own tree records no chroot, so without a destination its paths are those of c.
	origin, isOwnTree := originOf(t)
	return (isOwnTree && path == "") || c.Absolute(cmp.Or(path, t.Root())) == origin
}

// leavesTopLevel reports whether t was read from a child of an ensemble's "/", and the destination on c is not one.
// A restricted "/" keeps strangers from adding applications, so it does not show that a child is open on purpose.
func leavesTopLevel(c *ops.Conn, t Tree, destination string) bool {
	origin, _ := originOf(t)
	return origin != "" && ops.Parent(origin) == "/" && ops.Parent(c.Absolute(destination)) != "/"
}

// originOf returns the full path that t was read from, or "" for a hand-made directory. It also reports whether t is
// implemented outside this package.
func originOf(t Tree) (origin string, isOwnTree bool) {
	origin = t.Root()
	switch t := t.(type) {
	case *filteredTree:
		return originOf(t.Tree)
	case *Folder:
		origin = cmp.Or(t.dir.Path(), t.dir.Origin())
		if origin == "" {
			return "", false
		}
	case *Subtree, *File, *Move, *mergedTree:
	default:
		isOwnTree = true
	}
	return fullPath(chrootOf(t), origin), isOwnTree
}

// fullPath prefixes path with chroot, which may be "".
func fullPath(chroot, path string) string {
	return absolutePath(relativePath(path, "/"), cmp.Or(chroot, "/"))
}

// warnOfOtherChroot warns if a copy is restored to its recorded path under a different chroot, and so ends up
// at a different absolute path.
func (i *importer) warnOfOtherChroot(t Tree) {
	chroot := RecordedChroot(t)
	if chroot == "" || i.root != t.Root() {
		return
	}
	if was, now := fullPath(chroot, i.root), i.conn.Absolute(i.root); was != now {
		ours := cmp.Or(strings.TrimSuffix(i.conn.Absolute("/"), "/"), "/")
		i.warn("note: the source was exported with the chroot %s, but the destination has the chroot %s, so the full path %s changes to %s", chroot, ours, was, now)
	}
}
