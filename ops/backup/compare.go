package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/ops"
)

// comparison is the result of comparing one znode: the planned task and the znode's current state.
type comparison struct {
	task

	old    *Node
	mzxid  int64     // mzxid of an unreadable znode, or 0 if unknown
	opens  bool      // see [Step.Opens]
	choice aclChoice // for an existing, readable znode
}

// compare compares a batch of source znodes with the ensemble.
func (i *importer) compare(ctx context.Context, batch []sourceNode) ([]comparison, error) {
	found, err := i.readValues(ctx, batch)
	if err != nil {
		return nil, err
	}
	acls, err := i.readACLs(ctx, batch, found)
	if err != nil {
		return nil, err
	}

	all := make([]comparison, len(batch))
	err = await.ForEach(ctx, len(batch), func(ctx context.Context, k int) (err error) {
		all[k], err = i.compareNode(ctx, batch[k], found[k], acls[k])
		return err
	})
	return all, err
}

// readValues reads the znodes of a batch, except those that are known to be missing.
func (i *importer) readValues(ctx context.Context, batch []sourceNode) ([]ops.Found, error) {
	var paths []string
	var at []int
	for k, n := range batch {
		// ReadAll rejects an invalid path, which must happen before the first write.
		if ops.CheckPath(n.Path) != nil || !i.isBelowMissing(n.Path) {
			paths, at = append(paths, n.Path), append(at, k)
		}
	}

	some, err := i.conn.ReadAll(ctx, paths, ops.Want{Data: true})
	all := slices.Repeat([]ops.Found{{Err: ops.ErrNoNode}}, len(batch))
	for k, f := range some {
		all[at[k]] = f
	}
	return all, err
}

// isBelowMissing reports whether an earlier batch has found an ancestor of path to be missing. After planning, that
// proves nothing, because the import may have created both.
func (i *importer) isBelowMissing(path string) bool {
	for !i.planned && len(path) > len(i.root) {
		path = ops.Parent(path)
		if at, ok := i.positions.find(path); ok {
			return i.tasks[at].action == Create
		}
	}
	return false
}

// readACLs reads the current ACLs of the znodes that may be changed. Undo needs them even if ACLs are not
// compared.
func (i *importer) readACLs(ctx context.Context, batch []sourceNode, found []ops.Found) ([]ops.FoundACL, error) {
	var paths []string
	var at []int
	for k, n := range batch {
		if found[k].Err == nil && (!i.acceptsAnyACL(n.Node) || i.mapsOnlyIfNew(n.Node) || !i.Ignore.sameData(found[k].Data, n.Data)) {
			paths, at = append(paths, n.Path), append(at, k)
		}
	}

	some, err := i.conn.ACLs(ctx, paths)
	all := make([]ops.FoundACL, len(batch))
	for k, acl := range some {
		all[at[k]] = acl
	}
	return all, err
}

// acceptsAnyACL reports whether any existing ACL is acceptable for n.
func (i *importer) acceptsAnyACL(n Node) bool { return n.AnyACL || i.Ignore.ACL }

// compareNode decides what to do with the source znode n, given the data and ACL read from the destination.
func (i *importer) compareNode(ctx context.Context, n sourceNode, f ops.Found, acl ops.FoundACL) (comparison, error) {
	f.Err = cmp.Or(f.Err, acl.Err)
	actionOnly := func(a Action) (comparison, error) { return comparison{action: a}, nil }
	switch {
	case i.ignored.covers(n.Path), n.Omitted: // call covers first, so that the pattern's match is always recorded
		return actionOnly(Keep)
	case n.Ephemeral:
		return actionOnly(Ephemeral)
	case n.Denied:
		return actionOnly(Denied)
	case errors.Is(f.Err, ops.ErrNoNode):
		return comparison{action: Create, accessible: true, trimNewline: i.Ignore.Newline}, nil
	case errors.Is(f.Err, ops.ErrNoAuth):
		return i.compareUnreadable(ctx, n)
	case f.Err != nil:
		return comparison{}, &ops.Error{Op: "import", Path: n.Path, Err: f.Err}
	case f.Stat.EphemeralOwner != 0 && i.Overwrite:
		return comparison{}, &ops.Error{Op: "import", Path: n.Path, Err: fmt.Errorf("%w: an ephemeral znode cannot be overwritten with a persistent one", ops.ErrNodeExists)}
	case n.anyData && i.Prune && len(f.Data) > 0:
		return comparison{}, &MissingValueError{Path: n.Path, File: path.Join(folder.Name(relativePath(n.Path, i.root)), folder.Value)}
	}

	facts := i.factsOf(n)
	facts.unspecified = i.acceptsAnyACL(n.Node)
	facts.exists = true
	facts.restricted = isRestricted(acl.ACL)
	choice := chooseACL(facts)

	// KeepExisting leaves a znode with another ACL entirely alone, like any znode that differs.
	keepsExisting := i.KeepExisting && !i.Overwrite
	opens := facts.open && facts.restricted && !keepsExisting
	anyACL := choice == keepACL && (facts.unspecified || !keepsExisting)

	old := Node{Path: n.Path, Data: f.Data, AnyACL: anyACL, Ephemeral: f.Stat.EphemeralOwner != 0, Null: f.Data == nil}
	t := task{
		version:     f.Stat.Version,
		aversion:    f.Stat.Aversion,
		czxid:       f.Stat.Czxid,
		accessible:  true,
		isParent:    f.Stat.NumChildren > 0,
		closed:      facts.restricted && i.closesSubtree(n),
		sequence:    uint32(sequence.Next(f.Stat)),
		writeData:   !i.Ignore.sameData(f.Data, n.Data),
		trimNewline: i.Ignore.Newline && !endsWithNewline(f.Data),
	}
	if n.anyData {
		t.writeData, t.trimNewline = false, false
	}

	if acl.ACL != nil {
		old.ACL, t.aversion = acl.ACL, acl.Stat.Aversion
		t.needsFinalACL = !anyACL && !SameACL(acl.ACL, n.ACL)
		t.writeACL = t.needsFinalACL && !SameACL(acl.ACL, i.temporaryACL(n.ACL))
	}

	switch differs := t.writeData || t.writeACL || old.Ephemeral; {
	case differs && keepsExisting:
		t.keepExisting = true
		t.writeData = false
		t.writeACL = false
		t.needsFinalACL = false
	case differs:
		t.action = Change
	case t.needsFinalACL:
		t.action = Finish
	}
	return comparison{task: t, old: &old, opens: opens, choice: choice}, nil
}

// compareUnreadable returns the comparison for a znode that the session may not read, including its mzxid if
// the server reveals it.
func (i *importer) compareUnreadable(ctx context.Context, n sourceNode) (comparison, error) {
	stat, _, err := i.conn.Exists(ctx, n.Path)
	if errors.Is(err, ops.ErrNoAuth) { // some servers require the read permission for Exists
		err = nil
	}
	return comparison{action: Unread, closed: i.closesSubtree(n), mzxid: stat.Mzxid}, err
}
