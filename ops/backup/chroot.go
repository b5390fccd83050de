package backup

import (
	"cmp"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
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
	if from := originOf(t); !from.isLive {
		return from.chroot
	}
	return ""
}

// Destination returns the path at which an import of t on c puts the root: o.Path, or else the tree's own path. It fails
// with [ops.ErrBadArguments] if o.Path is not set, and t has a [RecordedChroot] but c has no chroot. The tree's own path
// would then be that of an unrelated subtree.
func (o ImportOptions) Destination(c *ops.Conn, t Tree) (string, error) {
	if chroot := RecordedChroot(t); chroot != "" && o.Path == "" && c.Absolute("/") == "/" {
		return "", errtext.New(ops.ErrBadArguments, "the source was exported with the chroot %s, but this connection has none: specify the destination path", chroot)
	}
	return cmp.Or(o.Path, t.Root()), nil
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
