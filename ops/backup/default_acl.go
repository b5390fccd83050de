package backup

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/inherit"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// withMappedACL returns n with the ACL that the source or the connection's settings give it. If that depends on the
// parent, the ACL is provisional, and [importer.inheritACL] replaces it for a znode that has to be created.
func (i *importer) withMappedACL(ctx context.Context, n sourceNode) (_ sourceNode, err error) {
	n.isOpen = !isRestricted(n.ACL)
	if n.ACL != nil || !i.acceptsAnyACL(n.Node) {
		n.ACL = i.expandAuthScheme(i.mappedACL(n.Node, n.effectiveACL()))
		return n, nil
	}

	n.usesDefaultACL = true
	n.inherits = i.conn.InheritsACL() || i.conn.CopiesParentACL()
	if n.inherits {
		n.ACL = wire.WorldACL()
	} else if n.ACL, err = i.conn.DefaultACL(ctx, n.Path); err != nil {
		return n, err
	}

	// An export directory does not list unrestricted ACLs, but MapACL must still apply to them.
	if isUnrestricted(n.ACL) {
		if mapped := i.mappedACL(n.Node, wire.WorldACL()); !isUnrestricted(mapped) {
			n.ACL, n.usesDefaultACL = i.expandAuthScheme(mapped), false
			n.inherits = i.conn.CopiesParentACL()
		}
	}
	return n, nil
}

// isRestricted reports whether acl is known, and withholds a permission from some clients.
func isRestricted(acl []wire.ACL) bool { return acl != nil && ops.WorldPerms(acl) != wire.PermAll }

// mappedACL applies MapACL to acl, unless n was omitted or unreadable.
func (i *importer) mappedACL(n Node, acl []wire.ACL) []wire.ACL {
	if i.MapACL == nil || n.Omitted || n.Denied {
		return acl
	}
	return i.MapACL(slices.Clone(acl)) // clone, because the tree may cache its znodes
}

// mapsOnlyIfNew reports whether the source has no ACL for n, so that its ACL comes from applying MapACL to
// world:anyone. Such an ACL is used only to create the znode. An existing znode keeps its current ACL.
func (i *importer) mapsOnlyIfNew(n Node) bool {
	return n.AnyACL && !n.usesDefaultACL && n.ACL != nil && i.MapACL != nil && !i.Ignore.ACL
}

// warnIfStaysUnrestricted warns about the first existing znode that stays unrestricted despite MapACL.
func (i *importer) warnIfStaysUnrestricted(n Node, old *Node) {
	if !i.warnedOfUnmapped && old != nil && old.ACL != nil && isUnrestricted(old.ACL) && i.mapsOnlyIfNew(n) {
		i.warnedOfUnmapped = true
		i.warn("%s stays open to every client: the source has no ACL for it, so the existing znode keeps its own ACL; use acl set to change it", n.Path)
	}
}

// inheritance is the ACL that the new children of a znode inherit, or the reason why they cannot.
type inheritance struct {
	acl []wire.ACL
	err error
}

// inheritACL gives a znode that has to be created the ACL that it inherits, if any. The plan needs this ACL before the
// parents exist, and the result must be the same in every pass over the tree.
func (i *importer) inheritACL(ctx context.Context, n *sourceNode) error {
	if !n.inherits {
		return nil
	}

	from := i.inheritedACL(ctx, n.Path)
	if !isUnrestricted(from.acl) {
		n.ACL, n.usesDefaultACL = from.acl, true
	}
	return from.err
}

// recordWrittenACL remembers the ACL that the import gives a znode, if its children may inherit that ACL.
func (i *importer) recordWrittenACL(n sourceNode, t task) {
	writesOwnACL := !n.usesDefaultACL && (t.action == Create || t.needsFinalACL)
	if !writesOwnACL {
		return
	}

	switch {
	case i.conn.CopiesParentACL():
		i.inheritances[n.Path] = inheritance{acl: n.ACL}
	case !i.conn.InheritsACL():
	case isFile(i.tree) && !i.Ignore.ACL && !n.AnyACL: // the children have their own ACLs, so save the memory
	case inherit.IsPublic(n.ACL):
		i.inheritances[n.Path] = inheritance{acl: wire.WorldACL()}
	default:
		i.inheritances[n.Path] = inheritance{acl: n.ACL}
	}
}

// isFile reports whether t is stored in the format of an export file, which has the ACLs of all znodes or of none.
func isFile(t Tree) bool {
	switch t := t.(type) {
	case *File, *cachedTree, *Move:
		return true
	case *filteredTree:
		return isFile(t.Tree)
	}
	return false
}

// inheritedACL returns what a new znode at path inherits from its parent after the import. It sends a request only
// for a parent that the import does not create.
func (i *importer) inheritedACL(ctx context.Context, path string) inheritance {
	parent := ops.Parent(path)
	inherited, known := i.inheritances[parent]
	if known {
		return inherited
	}

	if at, inTree := i.positions.find(parent); inTree && parent != path && i.tasks[at].action == Create {
		inherited = i.inheritedACL(ctx, parent)
	} else if acl, prefetched := i.prefetchedACLs[parent]; prefetched {
		inherited.acl = acl
	} else {
		inherited.acl, inherited.err = i.conn.DefaultACL(ctx, path)
	}
	i.inheritances[parent] = inherited
	return inherited
}

// prefetchInheritedACLs reads what the new znodes of a batch inherit from existing parents, so that
// [importer.inheritedACL] does not take a round trip for each parent. isNew takes an index into batch.
func (i *importer) prefetchInheritedACLs(ctx context.Context, batch []sourceNode, isNew func(int) bool) {
	var paths []string
	created := make(map[string]bool)
	for k, n := range batch {
		if !isNew(k) {
			continue
		}
		created[n.Path] = true

		parent := ops.Parent(n.Path)
		_, known := i.inheritances[parent]
		at, inTree := i.positions.find(parent)
		isParentNew := created[parent] || (inTree && i.tasks[at].action == Create)
		if n.inherits && !known && !isParentNew {
			paths = append(paths, n.Path)
		}
	}
	i.prefetchedACLs = inherit.Prefetch(ctx, paths, i.conn.DefaultACL)
}

// checkMissingParents fails if the import has to create the parents of its root, and they cannot inherit an ACL. A dry
// run would not notice that otherwise.
func (i *importer) checkMissingParents(ctx context.Context) error {
	createsRoot := len(i.tasks) > 0 && i.tasks[0].action == Create
	if !createsRoot || ops.Parent(i.root) == "/" {
		return nil
	}

	// Missing parents get the ACL that the root would inherit.
	refusal := i.inheritedACL(ctx, i.root).err
	if refusal == nil {
		return nil
	}
	if _, exists, err := i.conn.Exists(ctx, ops.Parent(i.root)); exists || err != nil {
		return nil // the write reports any error
	}
	return refusal
}

// checkNewACL records the first new znode that the source leaves unrestricted although the configured default ACL is
// restricted.
func (i *importer) checkNewACL(ctx context.Context, n sourceNode, t task) {
	isOpenCopy := t.action == Create && !n.usesDefaultACL && isUnrestricted(n.ACL)
	if !isOpenCopy || i.firstUnrestricted != "" || i.conn.InheritsACL() {
		return
	}

	if !i.conn.CopiesParentACL() {
		if acl, _ := i.conn.DefaultACL(ctx, n.Path); !isUnrestricted(acl) { // cannot fail, since it sends no request
			i.firstUnrestricted = n.Path
		}
	} else if from := i.inheritedACL(ctx, n.Path); from.err != nil || !isUnrestricted(from.acl) {
		i.firstUnrestricted = n.Path
	}
}
