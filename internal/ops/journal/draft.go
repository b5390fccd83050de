package journal

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// Limits on the size of a change that can be undone.
const (
	MaxZnodes = 10_000
	MaxBytes  = 64 << 20 // total size of the old values
)

// The reasons why a command cannot be undone. Test for them with errors.Is.
var (
	ErrTooMuch = fmt.Errorf("the change exceeds the undo limit of %d znodes or %d MiB", MaxZnodes, MaxBytes>>20)
	ErrHidden  = errors.New("the ACL cannot be saved, because the servers hide password hashes from clients without ADMIN permission")
)

// State is the restorable state of a znode.
type State struct {
	Data []byte
	ACL  []wire.ACL

	hash []byte   // SHA-256 of the data, set if Data is unavailable
	stat ops.Stat // zero if the State was loaded from the journal

	counters  backup.Counters // set for a deleted znode loaded from the journal
	mayBeNull bool            // see [sequence.MayHideCounter]
}

// newState returns the state of a znode that was read from c.
func newState(ctx context.Context, c *ops.Conn, v ops.Visit) *State {
	return &State{Data: v.Data, ACL: v.ACL, stat: v.Stat, mayBeNull: sequence.MayHideCounter(ctx, c, v.Found)}
}

// Stat returns the Stat of a State from [Current].
func (s *State) Stat() ops.Stat { return s.stat }

func (s *State) isEphemeral() bool { return s.stat.EphemeralOwner != 0 }

// Change records the effect of a command on one znode.
type Change struct {
	Path string
	Old  *State // nil if the command creates the znode
	New  *State // nil if the command deletes it

	OnlyACL bool // only the ACL changes; Old and New contain no data
	Parent  bool // an implicitly created parent; undo keeps it if other clients now use it

	atSource bool // the znode is on the source ensemble of a move, Entry.Source
}

// Current reads the states of the znodes at paths, in order. The state of a nonexistent znode is nil.
func Current(ctx context.Context, c *ops.Conn, paths ...string) ([]*State, error) {
	states := make([]*State, 0, len(paths))
	for state, err := range readStates(ctx, c, paths) {
		if err != nil {
			return nil, err
		}
		states = append(states, state)
	}
	return states, nil
}

// readStates is like [Current], but keeps only a few batches of values in memory. It stops after an error.
func readStates(ctx context.Context, c *ops.Conn, paths []string) iter.Seq2[*State, error] {
	return func(yield func(*State, error) bool) {
		for v, err := range c.ScanAll(ctx, paths, ops.ScanOptions{Data: true, ACL: true, RootsOnly: true}) {
			var state *State
			switch {
			case errors.Is(err, ops.ErrNoNode):
				err = nil
			case v.Err != nil:
				err = &ops.Error{Op: "get", Path: v.Path, Err: v.Err}
			case err == nil:
				state = newState(ctx, c, v)
			}

			if !yield(state, err) || err != nil {
				return
			}
		}
	}
}

// Draft collects the changes that a command is about to make. If they turn out not to be undoable, the Draft
// drops them and Err returns the reason. The zero value is an empty Draft.
type Draft struct {
	changes           map[string]Change // by path
	source            *Draft
	skippedEphemerals map[string]bool // by path
	oldDataBytes      int
	err               error
}

// Len returns the number of changes, including those in [Draft.Source].
func (d *Draft) Len() int {
	if d.source != nil {
		return len(d.changes) + d.source.Len()
	}
	return len(d.changes)
}

// Err returns why the changes cannot be undone, or nil.
func (d *Draft) Err() error {
	if d.err == nil && d.source != nil {
		return d.source.err
	}
	return d.err
}

// HasEphemerals reports whether the draft has left out the change of an ephemeral znode.
func (d *Draft) HasEphemerals() bool { return len(d.skippedEphemerals) > 0 }

func (d *Draft) skipEphemeral(path string) {
	if d.skippedEphemerals == nil {
		d.skippedEphemerals = make(map[string]bool)
	}
	d.skippedEphemerals[path] = true
}

// Source returns the nested draft for a move between ensembles. It holds the changes on the source ensemble,
// [Entry.Source].
func (d *Draft) Source() *Draft {
	if d.source == nil {
		d.source = &Draft{}
	}
	return d.source
}

// CancelDeletion removes the recorded deletion of a znode that was not deleted after all.
func (d *Draft) CancelDeletion(path string) {
	delete(d.skippedEphemerals, path)
	if d.changes[path].New == nil {
		d.remove(path)
	}
}

func (d *Draft) remove(path string) {
	if old := d.changes[path].Old; old != nil {
		d.oldDataBytes -= len(old.Data)
	}
	delete(d.changes, path)
}

// Add adds a change, replacing any earlier change to the same znode. It skips ephemeral znodes, which cannot
// be restored, unless only their ACL changes.
func (d *Draft) Add(c Change) {
	if d.err != nil {
		return
	}

	d.remove(c.Path)
	if c.Old != nil && c.Old.isEphemeral() && !c.OnlyACL {
		d.skipEphemeral(c.Path)
		return
	}

	if c.Old != nil {
		d.oldDataBytes += len(c.Old.Data)
	}
	if c.New != nil {
		c.New = &State{hash: c.New.dataHash(), ACL: c.New.ACL} // keep only a hash, to save memory
	}

	if d.changes == nil {
		d.changes = make(map[string]Change)
	}
	d.changes[c.Path] = c
	if len(d.changes) > MaxZnodes || d.oldDataBytes > MaxBytes {
		d.Fail(ErrTooMuch)
	}
}

// Hidden returns [ErrHidden] if undo could not restore the ACL of a znode, and names the first such path. Unlike after
// a failure, the draft keeps all changes, so that a partial undo can restore the other znodes.
func (d *Draft) Hidden() error {
	var paths []string
	for path, c := range d.changes {
		if needsHiddenHash(c.New, c.Old) {
			paths = append(paths, path)
		}
	}

	switch {
	case len(paths) > 0:
		return fmt.Errorf("%w: %s", ErrHidden, slices.Min(paths))
	case d.source != nil:
		return d.source.Hidden()
	}
	return nil
}

// needsHiddenHash reports whether a change between two states has to write an ACL whose password hash is unknown.
func needsHiddenHash(from, to *State) bool {
	if to == nil || !slices.ContainsFunc(to.ACL, backup.IsHidden) {
		return false
	}
	return from == nil || !backup.SameACL(from.ACL, to.ACL)
}

// Fail marks the changes as not undoable. Only the first error is kept.
func (d *Draft) Fail(err error) {
	if d.err == nil {
		d.changes, d.err = nil, err
	}
}

// Expect counts the subtree at root and fails the draft early with [ErrTooMuch] if it would exceed
// [MaxZnodes].
func (d *Draft) Expect(ctx context.Context, c *ops.Conn, root string) {
	if n, err := c.Count(ctx, root); err == nil && len(d.changes)+n >= MaxZnodes {
		d.Fail(ErrTooMuch)
	}
}

// AddRemoval records the deletion of the subtree at root. An unreadable znode fails the draft.
func (d *Draft) AddRemoval(ctx context.Context, c *ops.Conn, root string) error {
	_, err := d.AddSubtree(ctx, c, root)
	return err
}

// AddSubtree is like AddRemoval but also returns the znodes for [ops.Conn.DeleteUnchanged]. It returns none
// if the draft has failed.
func (d *Draft) AddSubtree(ctx context.Context, c *ops.Conn, root string) ([]ops.Entry, error) {
	if d.err == nil {
		d.Expect(ctx, c, root)
	}

	byRoot, err := d.AddSubtrees(ctx, c, []string{root})
	if err == nil && d.err == nil && len(byRoot) == 0 {
		err = &ops.Error{Op: "ls", Path: root, Err: ops.ErrNoNode}
	}
	return byRoot[root], err
}

// AddSubtrees is like AddSubtree for several disjoint subtrees, which it reads together. The result has no key for
// a root that does not exist. AddSubtrees does not call [Draft.Expect], because each count makes Apache ZooKeeper
// examine all of its znodes.
func (d *Draft) AddSubtrees(ctx context.Context, c *ops.Conn, roots []string) (map[string][]ops.Entry, error) {
	return d.AddReadableSubtrees(ctx, c, roots, nil)
}

// AddReadableSubtrees is like AddSubtrees. If onUnreadable is not nil, an unreadable znode does not fail the draft.
// Its whole subtree is left out instead, and onUnreadable receives the root.
func (d *Draft) AddReadableSubtrees(ctx context.Context, c *ops.Conn, roots []string, onUnreadable func(root string)) (map[string][]ops.Entry, error) {
	if d.err != nil {
		return nil, nil
	}

	byRoot := make(map[string][]ops.Entry)
	var root string
	for v, err := range c.ScanAll(ctx, roots, ops.ScanOptions{Data: true, ACL: true}) {
		if errors.Is(err, ops.ErrNoNode) {
			continue
		}
		if err != nil {
			return nil, err
		}

		if v.Depth == 0 {
			root = v.Path
			byRoot[root] = nil
		}

		switch saved, isWanted := byRoot[root]; {
		case !isWanted:
		case v.Path == "/": // the root znode is never deleted
		case onUnreadable != nil && errors.Is(v.Err, ops.ErrNoAuth):
			for _, e := range saved {
				d.CancelDeletion(e.Path)
			}
			delete(byRoot, root)
			onUnreadable(root)
		default:
			byRoot[root] = append(saved, d.addVisit(ctx, c, v))
		}
		if d.err != nil {
			return nil, nil
		}
	}
	return byRoot, nil
}

// addVisit records the deletion of a znode of a subtree, and returns its entry for [ops.Conn.DeleteUnchanged].
func (d *Draft) addVisit(ctx context.Context, c *ops.Conn, v ops.Visit) ops.Entry {
	if v.Err != nil {
		d.Fail(&ops.Error{Op: "get", Path: v.Path, Err: v.Err})
		return ops.Entry{}
	}

	old := newState(ctx, c, v)
	if old.isEphemeral() {
		d.skipEphemeral(v.Path)
	}

	// These znodes are never restored, so any version may be deleted.
	if c.IsInternal(v.Path) || old.isEphemeral() {
		return ops.Entry{Path: v.Path}
	}

	// If a client has recreated a parent during the removal, the first state has the data and counters.
	first := d.changes[v.Path].Old
	if first == nil || first.stat.Czxid == v.Stat.Czxid || len(v.Data) > 0 {
		d.Add(Change{Path: v.Path, Old: old})
	}
	return ops.Entry{Path: v.Path, Stat: &old.stat}
}

// AddDeletions is like AddSubtree for individual znodes. It skips znodes that do not exist.
func (d *Draft) AddDeletions(ctx context.Context, c *ops.Conn, paths []string) ([]ops.Entry, error) {
	if len(d.changes)+len(paths) > MaxZnodes {
		d.Fail(ErrTooMuch)
	}
	if d.err != nil {
		return nil, nil
	}

	var all []ops.Entry
	next := 0
	for old, err := range readStates(ctx, c, paths) {
		switch {
		case errors.Is(err, ops.ErrNoAuth):
			d.Fail(err)
		case err != nil:
			return nil, err
		case old != nil:
			d.Add(Change{Path: paths[next], Old: old})
			all = append(all, ops.Entry{Path: paths[next], Stat: new(old.stat)})
		}
		if d.err != nil {
			return nil, nil
		}
		next++
	}
	return all, nil
}

// Verify fails with [backup.ErrConflict] if a znode is no longer in its old state or was recreated.
func (d *Draft) Verify(ctx context.Context, c *ops.Conn) error {
	paths := slices.Sorted(maps.Keys(d.changes))
	states, err := Current(ctx, c, paths...)
	for i, now := range states {
		old := d.changes[paths[i]].Old
		if !now.equals(old) || (old != nil && old.stat.Czxid != 0 && old.stat.Czxid != now.stat.Czxid) {
			return &ops.Error{Op: "verify", Path: paths[i], Err: backup.ErrConflict}
		}
	}
	return err
}
