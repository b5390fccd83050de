package journal

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// withChildPerms returns a copy of acl in which every entry with the admin permission may also create and
// delete children. This gives nobody new authority, since administrators can change the ACL anyway.
func withChildPerms(acl []wire.ACL) []wire.ACL {
	acl = slices.Clone(acl)
	for i := range acl {
		if acl[i].Perms&wire.PermAdmin != 0 {
			acl[i].Perms |= wire.PermCreate | wire.PermDelete
		}
	}
	return acl
}

// parentAccess is a permission that an undo needs on an existing znode, to create or delete its children.
type parentAccess struct {
	path string
	perm wire.Perm
}

// ensureParentAccess makes sure that the session may create and delete the znodes in steps. Otherwise the
// undo of a move could delete the copy, and then fail to restore the source.
//
// If the command being undone created a parent or changed its ACL, this function relaxes that ACL with
// withChildPerms. The parent's own step later restores or deletes it. Any other parent that denies access is
// an error, and nothing is changed.
func ensureParentAccess(ctx context.Context, c *ops.Conn, steps []Step) error {
	stepOf := make(map[string]*Step)
	probeOps := make(map[parentAccess]wire.MultiOp)
	var needs []parentAccess
	var paths []string
	for i, s := range steps {
		stepOf[s.Path] = &steps[i]
		need, op := parentAccess{ops.Parent(s.Path), wire.PermDelete}, ops.DeleteOp(s.Path, ops.Any)
		if s.current == nil {
			need.perm, op = wire.PermCreate, ops.CreateOp(s.Path, nil, ops.CreateOptions{ACL: wire.WorldACL()})
		}

		_, known := probeOps[need]
		if parent := stepOf[need.path]; !known && s.Action != "change" && (parent == nil || parent.current != nil) {
			probeOps[need] = op
			needs, paths = append(needs, need), append(paths, need.path)
		}
	}

	found, err := c.ACLs(ctx, paths)
	if err != nil {
		return err
	}

	var restricted []*Step
	for i, need := range needs {
		if ops.GrantedPerms(found[i].ACL, c.Identities(), nil)&need.perm != 0 {
			continue
		}

		// Only the servers know for sure, since they may skip ACL checks. A transaction that repeats a create
		// or delete always fails, so it tests the permission without changing anything.
		_, err := c.Multi(ctx, []wire.MultiOp{probeOps[need], probeOps[need]})
		switch parent := stepOf[need.path]; {
		case ops.Unanswered(err): // the permission is still unknown, so nothing may be deleted yet
			return err
		case !errors.Is(err, ops.ErrNoAuth): // the real writes report any other problem
		case parent == nil || (parent.desired != nil && slices.Equal(parent.current.ACL, parent.desired.ACL)):
			return &ops.Error{Op: "undo", Path: need.path, Err: ops.ErrNoAuth}
		default:
			restricted = append(restricted, parent)
		}
	}

	for _, parent := range restricted {
		relaxed := *parent.current // copy it, because the undo's own journal entry refers to the original
		relaxed.ACL = withChildPerms(relaxed.ACL)
		stat, err := c.SetACL(ctx, parent.Path, relaxed.ACL, relaxed.stat.Aversion)
		if err != nil {
			return err
		}
		relaxed.stat.Aversion = stat.Aversion
		parent.current = &relaxed
	}
	return nil
}

// isRestricted reports whether a znode of the subtree denies some clients a permission.
func (s subtree) isRestricted() bool {
	return slices.ContainsFunc(s, func(z Step) bool { return ops.WorldPerms(z.desired.ACL) != wire.PermAll })
}

// withRelaxedParents returns a subtree that the session can create, even if a parent's saved ACL forbids
// creating children. It also returns the original steps of the parents that it relaxed.
func (s subtree) withRelaxedParents(ctx context.Context, c *ops.Conn) (relaxed subtree, restrict []Step) {
	if len(c.Identities()) > 0 { // unnecessary: the import grants the session's digest identities temporary access
		return s, nil
	}

	reported := sync.OnceValue(func() []wire.Identity {
		ids, _ := c.WhoAmI(ctx) // unsupported before ZooKeeper 3.7
		return ids
	})

	relaxed = slices.Clone(s)
	for i, z := range s[:len(s)-1] {
		if ops.Parent(s[i+1].Path) != z.Path || ops.WorldPerms(z.desired.ACL)&wire.PermCreate != 0 {
			continue
		}
		if ops.GrantedPerms(z.desired.ACL, nil, reported())&(wire.PermCreate|wire.PermAdmin) == wire.PermAdmin {
			temporary := *z.desired
			temporary.ACL = withChildPerms(temporary.ACL)
			relaxed[i].desired = &temporary
			restrict = append(restrict, z)
		}
	}
	return relaxed, restrict
}

// restoreRelaxed recreates a subtree. Parents whose saved ACL forbids creating children get a relaxed ACL
// first, and their saved ACL at the end.
func restoreRelaxed(ctx context.Context, c *ops.Conn, tree subtree, o UndoOptions) error {
	tree, restrict := tree.withRelaxedParents(ctx, c)
	if err := restoreSubtree(ctx, c, tree, o); err != nil {
		return err
	}
	for _, s := range restrict {
		if _, err := c.SetACL(ctx, s.Path, s.desired.ACL, 0); err != nil {
			return err
		}
	}
	return nil
}
