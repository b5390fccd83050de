package backup

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// withResolvedACL returns n with the ACL that the import would create it with. The plan needs this ACL before the
// parents exist, and the result must be the same in every pass over the tree.
func (i *importer) withResolvedACL(ctx context.Context, n Node) (_ Node, err error) {
	if n.ACL != nil || !i.acceptsAnyACL(n) {
		n.ACL = i.expandAuthScheme(i.mappedACL(n, n.effectiveACL()))
		i.recordInheritance(n.Path, inheritance{acl: n.ACL})
		return n, nil
	}

	n.usesDefaultACL = true
	if !i.conn.CopiesParentACL() {
		n.ACL, err = i.conn.DefaultACL(ctx, n.Path)
	} else {
		from := i.inheritedACL(ctx, n.Path)
		n.ACL, err = from.acl, from.err
	}

	// An export directory does not list unrestricted ACLs, but MapACL must still apply to them.
	if err == nil && isUnrestricted(n.ACL) {
		if mapped := i.mappedACL(n, wire.WorldACL()); !isUnrestricted(mapped) {
			n.ACL, n.usesDefaultACL = i.expandAuthScheme(mapped), false
		}
	}
	return n, err
}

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

// inheritance holds the ACL that new children of a znode inherit when the connection copies parent ACLs; see
// [ops.Conn.CopiesParentACL].
type inheritance struct {
	acl     []wire.ACL
	err     error
	missing bool // the znode does not exist, so no znode below it does
}

func (i *importer) recordInheritance(parent string, inherited inheritance) {
	if !i.conn.CopiesParentACL() {
		return
	}
	if i.inheritances == nil {
		i.inheritances = make(map[string]inheritance)
	}
	i.inheritances[parent] = inherited
}

// inheritedACL returns the ACL that the parent of path has after the import.
func (i *importer) inheritedACL(ctx context.Context, path string) inheritance {
	parent := ops.Parent(path)
	inherited, known := i.inheritances[parent]
	if known {
		return inherited
	}

	if path != i.root && parent != path {
		inherited = i.inheritedACL(ctx, parent)
		if !inherited.missing {
			_, exists, err := i.conn.Exists(ctx, parent)
			if err != nil && !errors.Is(err, ops.ErrNoAuth) {
				return inheritance{err: err}
			}
			inherited.missing = !exists && err == nil
		}
	}

	if !inherited.missing {
		inherited.acl, inherited.err = i.conn.DefaultACL(ctx, path)
	}
	i.recordInheritance(parent, inherited)
	return inherited
}

// checkNewACL fails if the default ACL of a new znode could not be determined. It also records the first new
// znode that the source leaves unrestricted although the default ACL is restricted.
func (i *importer) checkNewACL(ctx context.Context, n sourceNode, t task) error {
	if t.action != Create {
		return nil
	}
	if n.usesDefaultACL || i.firstUnrestricted != "" || !isUnrestricted(n.ACL) {
		return n.aclErr
	}

	if !i.conn.CopiesParentACL() {
		if acl, _ := i.conn.DefaultACL(ctx, n.Path); !isUnrestricted(acl) { // cannot fail, since it sends no request
			i.firstUnrestricted = n.Path
		}
	} else if from := i.inheritedACL(ctx, n.Path); from.err != nil || !isUnrestricted(from.acl) {
		i.firstUnrestricted = n.Path
	}
	return nil
}
