package backup

import (
	"cmp"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// origin holds what a tree records about its source. No other code asks for the kind of a tree to choose an ACL.
type origin struct {
	path   string // the root's path within the chroot, or "" for a hand-made directory
	chroot string // "" if there is none, or if it is unknown

	isLive    bool // this process has read the tree from an ensemble
	isCustom  bool // the tree is implemented outside this package, and records no chroot
	omitsACLs bool // the ACLs of some znodes are unknown
	dropsACLs bool // the caller has asked [Without] to drop them

	stable, mixed bool // from the end record of a file, once an iteration has reached it
}

func originOf(t Tree) origin {
	if known, ok := t.(interface{ origin() origin }); ok {
		return known.origin()
	}
	return origin{path: t.Root(), isCustom: true}
}

func (s *Subtree) origin() origin {
	return origin{path: s.Path, chroot: strings.TrimSuffix(s.Conn.Absolute("/"), "/"), isLive: true, omitsACLs: s.NoACL}
}

func (f *File) origin() origin { return f.from }

func (f *Folder) origin() origin {
	return origin{path: f.dir.Origin(), chroot: f.dir.Chroot(), omitsACLs: true}
}

func (f *filteredTree) origin() origin {
	o := originOf(f.Tree)
	if f.ignore.ACL {
		o.omitsACLs, o.dropsACLs = true, true
	}
	return o
}

// isAt reports whether the tree was read from the full path to.
func (o origin) isAt(to string) bool { return o.path != "" && fullPath(o.chroot, o.path) == to }

// hasParentOf reports whether the full path to has the parent that the tree's root had. The author of a hand-made
// directory has no other parent in mind.
func (o origin) hasParentOf(to string) bool {
	return o.path == "" || ops.Parent(fullPath(o.chroot, o.path)) == ops.Parent(to)
}

// mayBeEdited reports whether the tree is a file or directory, to which someone may have added znodes.
func (o origin) mayBeEdited() bool { return !o.isLive && !o.isCustom }

// fullPath prefixes path with chroot, which may be "".
func fullPath(chroot, path string) string {
	return absolutePath(relativePath(path, "/"), cmp.Or(chroot, "/"))
}
