package mutation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/inherit"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// transaction is a change that servers apply completely or not at all.
type transaction struct {
	change

	writes        []wire.MultiOp
	createParents bool
	savesOnly     func(*journal.State) bool // if set, it must accept the old state, or nothing is saved
}

var errNotSaved = errors.New("the old value is not saved without a terminal")

// sendFunc sends the writes of a transaction.
type sendFunc func(context.Context, *ops.Conn, []wire.MultiOp) error

// Multi applies all writes or none. See [ops.Conn.MultiWithPlaceholders].
func (g *Gate) Multi(writes []wire.MultiOp) (results []wire.MultiResult, err error) {
	t := &transaction{writes: writes}
	t.draft = &journal.Draft{}
	t.subject = summarizePaths(pathsOf(writes))
	t.promptDescription = fmt.Sprintf("applies %d operations to %s in %s", len(writes), elide.List(distinct(pathsOf(writes)), maxPromptPaths), g.Ensemble)

	err = g.commit(t, func(ctx context.Context, conn *ops.Conn, writes []wire.MultiOp) (err error) {
		results, err = conn.MultiWithPlaceholders(ctx, writes)
		return err
	})
	if !slices.ContainsFunc(writes, isSequential) || (err != nil && !errors.Is(err, ops.ErrOutcomeUnknown)) {
		return results, err
	}

	// The names of sequential znodes are known only from the reply, so add them to the journal now.
	if err != nil {
		t.draft.Fail(err)
	}
	unread := g.Do(func(ctx context.Context, conn *ops.Conn) error {
		var inheriting []string
		for i, r := range results {
			if isSequential(writes[i]) && writes[i].DefaultACL {
				inheriting = append(inheriting, r.Path)
			}
		}

		acls := newDefaultACLs(ctx, conn, inheriting)
		for i, r := range results {
			if !isSequential(writes[i]) {
				continue
			}
			state, err := stateAfter(ctx, acls, writes[i], r.Path, nil)
			if err != nil {
				return err
			}
			t.draft.Add(journal.Change{Path: r.Path, New: state})
		}
		return nil
	})
	if unread != nil {
		t.draft.Fail(unread)
	}

	g.saveUndo(&t.change)
	return results, err
}

func isSequential(w wire.MultiOp) bool { return w.Create.Flags == wire.FlagSequential }

func pathOf(w wire.MultiOp) string { return cmp.Or(w.Create.Path, w.Path) }

func pathsOf(writes []wire.MultiOp) []string {
	paths := make([]string, len(writes))
	for i, w := range writes {
		paths[i] = pathOf(w)
	}
	return distinct(paths)
}

func (g *Gate) commit(t *transaction, send sendFunc) error {
	t.write = func(ctx context.Context, conn *ops.Conn) error {
		return g.discardIfFailed(&t.change, g.saveAndSend(ctx, conn, t, send))
	}
	return g.confirmAndApply(&t.change)
}

// saveAndSend saves the old state and sends the writes as a compare-and-set on the saved versions. It starts
// over if another client writes in between.
func (g *Gate) saveAndSend(ctx context.Context, conn *ops.Conn, t *transaction, send sendFunc) error {
	for attempt := 1; t.draft != nil; attempt++ {
		pinned, err := t.readAndPin(ctx, conn)
		switch {
		// The session may still have the permission to write.
		case errors.Is(err, ops.ErrNoAuth), t.toleratesReadError(ctx, err):
			t.draft.Fail(err)
		case err != nil:
			return err
		case attempt > maxSaveAttempts:
			t.draft.Fail(errTooMuchContention)
		}
		if t.draft.Err() != nil {
			g.discardUndo(&t.change)
			g.saveUndo(&t.change)
			break
		}

		g.saveUndo(&t.change)
		err = t.draft.Verify(ctx, conn)
		if errors.Is(err, backup.ErrConflict) || t.toleratesReadError(ctx, err) {
			continue
		}
		if err == nil {
			err = send(ctx, conn, pinned)
		}

		refused, inMulti := errors.AsType[*ops.RefusedError](err)
		at := 0
		if inMulti {
			at = refused.Index
		}
		if !errors.Is(err, ops.ErrBadVersion) || t.writes[at].Version != ops.Any {
			return err
		}
	}

	return send(ctx, conn, t.writes)
}

// missingVersion is the expected version for a znode that did not exist when it was read. If another client
// creates the znode in the meantime, the write fails instead of overwriting data that was not saved.
const missingVersion = math.MaxInt32

// readAndPin rebuilds the undo data from the current state of the znodes. It returns a copy of the writes
// that is conditional on the versions that it read.
func (t *transaction) readAndPin(ctx context.Context, conn *ops.Conn) ([]wire.MultiOp, error) {
	t.draft = &journal.Draft{}
	needsNoState := func(w wire.MultiOp) bool { return w.Op == wire.OpCheck || isSequential(w) }
	paths := pathsOf(slices.DeleteFunc(slices.Clone(t.writes), needsNoState))
	states, err := journal.Current(ctx, conn, paths...)
	if err != nil {
		return nil, err
	}

	now := make(map[string]*journal.State)
	for i, path := range paths {
		if t.savesOnly != nil && !t.savesOnly(states[i]) {
			t.draft.Fail(errNotSaved)
			return nil, nil
		}
		now[path] = states[i]
	}

	var inheriting []string
	for _, w := range t.writes {
		setsMissingZnode := w.Op == wire.OpSetData && now[w.Path] == nil
		if setsMissingZnode || (w.DefaultACL && !needsNoState(w)) {
			inheriting = append(inheriting, pathOf(w))
		}
	}
	acls := newDefaultACLs(ctx, conn, inheriting)

	pinned := slices.Clone(t.writes)
	written := make(map[string]bool)
	for i, w := range t.writes {
		if needsNoState(w) {
			continue
		}

		path := pathOf(w)
		if !written[path] && w.Version == ops.Any {
			pinned[i].Version = missingVersion
			if now[path] != nil {
				pinned[i].Version = now[path].Stat().Version
			}
		}

		written[path] = true
		if now[path], err = stateAfter(ctx, acls, w, path, now[path]); err != nil {
			return nil, err
		}
	}

	for i, path := range paths {
		t.draft.Add(journal.Change{Path: path, Old: states[i], New: now[path]})
		if t.createParents && states[i] == nil {
			addMissingParents(ctx, conn, t.draft, path)
		}
	}
	return pinned, nil
}

// stateAfter returns the state of the znode at path after w is applied.
func stateAfter(ctx context.Context, acls defaultACLs, w wire.MultiOp, path string, before *journal.State) (*journal.State, error) {
	data := w.Create.Data
	switch {
	case w.Op == wire.OpDelete:
		return nil, nil
	case w.Op == wire.OpSetData && before != nil:
		return &journal.State{Data: w.Data, ACL: before.ACL}, nil
	case w.Op == wire.OpSetData:
		data = w.Data
	case !w.DefaultACL:
		return &journal.State{Data: data, ACL: w.Create.ACL}, nil
	}
	acl, err := acls.of(ctx, path)
	return &journal.State{Data: data, ACL: acl}, err
}

// defaultACLs caches the results of [ops.Conn.DefaultACL], which are the same for all children of a znode.
type defaultACLs struct {
	conn     *ops.Conn
	byParent map[string][]wire.ACL
}

// newDefaultACLs returns a cache that is prepared for new znodes at paths, which are in the order of their creation.
func newDefaultACLs(ctx context.Context, conn *ops.Conn, paths []string) defaultACLs {
	return defaultACLs{conn, inherit.Prefetch(ctx, paths, conn.DefaultACL)}
}

// of returns the ACL that a new znode at path gets.
func (d defaultACLs) of(ctx context.Context, path string) ([]wire.ACL, error) {
	acl, known := d.byParent[ops.Parent(path)]
	if !known {
		var err error
		if acl, err = d.conn.DefaultACL(ctx, path); err != nil {
			return nil, err
		}
	}

	// A new znode passes on the ACL that it has inherited.
	d.byParent[ops.Parent(path)] = acl
	d.byParent[path] = acl
	return acl, nil
}
