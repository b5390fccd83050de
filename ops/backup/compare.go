package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/sequence"
)

// comparison is the result of comparing one znode: the planned task and the znode's current state.
type comparison struct {
	task

	old   *Node
	mzxid int64 // mzxid of an unreadable znode, or 0 if unknown
}

// compare compares a batch of source znodes with the ensemble.
func (i *importer) compare(ctx context.Context, batch []entry) ([]comparison, error) {
	paths := make([]string, len(batch))
	for k, n := range batch {
		paths[k] = n.Path
	}
	found, err := i.c.ReadAll(ctx, paths, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}
	acls, err := i.readACLs(ctx, batch, found)
	if err != nil {
		return nil, err
	}
	all := make([]comparison, len(batch))
	err = await.All(ctx, len(batch), func(ctx context.Context, k int) (err error) {
		all[k], err = i.action(ctx, batch[k].Node, found[k], acls[k])
		return err
	})
	return all, err
}

// readACLs reads the current ACLs of the znodes that may be changed. Undo needs them even if ACLs are not
// compared.
func (i *importer) readACLs(ctx context.Context, batch []entry, found []ops.Found) ([]ops.FoundACL, error) {
	var paths []string
	var at []int
	for k, n := range batch {
		if found[k].Err == nil && (!i.anyACL(n.Node) || i.mapsOnlyIfNew(n.Node) || !i.Ignore.sameData(found[k].Data, n.Data)) {
			paths, at = append(paths, n.Path), append(at, k)
		}
	}
	some, err := i.c.ACLs(ctx, paths)
	all := make([]ops.FoundACL, len(batch))
	for k, acl := range some {
		all[at[k]] = acl
	}
	return all, err
}

// anyACL reports whether any existing ACL is acceptable for n.
func (i *importer) anyACL(n Node) bool { return n.AnyACL || i.Ignore.ACL }

// action decides what to do with the source znode n, given the data and ACL read from the destination.
func (i *importer) action(ctx context.Context, n Node, f ops.Found, acl ops.FoundACL) (comparison, error) {
	f.Err = cmp.Or(f.Err, acl.Err)
	simply := func(a Action) (comparison, error) { return comparison{task: task{action: a}}, nil }
	switch {
	case i.ignored.cover(n.Path), n.Omitted: // call covers first, so that the pattern's match is always recorded
		return simply(Keep)
	case n.Ephemeral:
		return simply(Ephemeral)
	case n.Denied:
		return simply(Denied)
	case errors.Is(f.Err, ops.ErrNoNode):
		return comparison{task: task{action: Create, available: true, trim: i.Ignore.Newline}}, nil
	case errors.Is(f.Err, ops.ErrNoAuth):
		return i.unreadableMzxid(ctx, n)
	case f.Err != nil:
		return comparison{}, &ops.Error{Op: "import", Path: n.Path, Err: f.Err}
	case f.Stat.EphemeralOwner != 0 && i.Overwrite:
		return comparison{}, &ops.Error{Op: "import", Path: n.Path, Err: fmt.Errorf("%w: it is ephemeral, and cannot become persistent", ops.ErrNodeExists)}
	}
	anyACL := i.anyACL(n)
	old := Node{Path: n.Path, Data: f.Data, AnyACL: anyACL, Ephemeral: f.Stat.EphemeralOwner != 0, Null: f.Data == nil}
	t := task{
		version: f.Stat.Version, aversion: f.Stat.Aversion, czxid: f.Stat.Czxid,
		available: true, sequence: uint32(sequence.Next(f.Stat)),
		data: !i.Ignore.sameData(f.Data, n.Data), trim: i.Ignore.Newline && !endsWithNewline(f.Data),
	}
	if acl.ACL != nil {
		old.ACL, t.aversion = acl.ACL, acl.Stat.Aversion
		t.unfinished = !anyACL && !SameACL(acl.ACL, n.ACL)
		t.acl = t.unfinished && !SameACL(acl.ACL, i.temporaryACL(n.ACL))
	}
	switch differs := t.data || t.acl || old.Ephemeral; {
	case differs && i.KeepExisting && !i.Overwrite:
		t.kept, t.data, t.acl, t.unfinished = true, false, false, false
	case differs:
		t.action = Change
	case t.unfinished:
		t.action = Finish
	}
	return comparison{task: t, old: &old}, nil
}

// unreadableMzxid returns the comparison for a znode that the session may not read, including its mzxid if
// the server reveals it.
func (i *importer) unreadableMzxid(ctx context.Context, n Node) (comparison, error) {
	stat, _, err := i.c.Exists(ctx, n.Path)
	if errors.Is(err, ops.ErrNoAuth) { // some servers require the read permission for Exists
		err = nil
	}
	return comparison{task: task{action: Unread}, mzxid: stat.Mzxid}, err
}
