package backup

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// withACL returns a znode with the ACL that an import creates it with. The plan has to know that before the
// parents exist, and every pass over the tree gets the same answer.
func (i *importer) withACL(ctx context.Context, n Node) (_ Node, err error) {
	if n.ACL != nil || !i.anyACL(n) {
		n.ACL = i.expandAuthScheme(n.acl())
		i.recordInheritance(n.Path, inheritance{acl: n.ACL})
		return n, nil
	}
	n.defaultACL = true
	if !i.c.CopiesParentACL() {
		n.ACL, err = i.c.DefaultACL(ctx, n.Path)
		return n, err
	}
	from := i.inheritedACL(ctx, n.Path)
	n.ACL = from.acl
	return n, from.err
}

// inheritance is the ACL for the new children of a znode.
type inheritance struct {
	acl     []wire.ACL
	err     error
	missing bool // the znode does not exist, so no znode below it does
}

func (i *importer) recordInheritance(parent string, what inheritance) {
	if !i.c.CopiesParentACL() {
		return
	}
	if i.inheritances == nil {
		i.inheritances = make(map[string]inheritance)
	}
	i.inheritances[parent] = what
}

// inheritedACL returns the ACL that the parent of path has after the import.
func (i *importer) inheritedACL(ctx context.Context, path string) inheritance {
	parent := ops.Parent(path)
	what, known := i.inheritances[parent]
	if known {
		return what
	}
	if path != i.root && parent != path {
		what = i.inheritedACL(ctx, parent)
		if !what.missing {
			_, exists, err := i.c.Exists(ctx, parent)
			if err != nil && !errors.Is(err, ops.ErrNoAuth) {
				return inheritance{err: err}
			}
			what.missing = !exists && err == nil
		}
	}
	if !what.missing {
		what.acl, what.err = i.c.DefaultACL(ctx, path)
	}
	i.recordInheritance(parent, what)
	return what
}

// checkNewACL fails for a new znode that can get no ACL, and notes one that the default ACL would have closed.
func (i *importer) checkNewACL(ctx context.Context, n entry, t task) error {
	if t.action != Create {
		return nil
	}
	if n.defaultACL || i.firstOpen != "" || !isWorld(n.ACL) {
		return n.noACL
	}
	if !i.c.CopiesParentACL() {
		if acl, _ := i.c.DefaultACL(ctx, n.Path); !isWorld(acl) { // without a request it cannot fail
			i.firstOpen = n.Path
		}
	} else if from := i.inheritedACL(ctx, n.Path); from.err != nil || !isWorld(from.acl) {
		i.firstOpen = n.Path
	}
	return nil
}
