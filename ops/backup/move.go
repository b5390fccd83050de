package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/deletion"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/ops"
)

// ErrImmovable reports a znode that cannot be moved.
var ErrImmovable = errors.New("the znode cannot be moved")

// Move is a snapshot of a subtree that is to be deleted once it has been copied.
type Move struct {
	*File

	conn          *ops.Conn
	sourceEntries []ops.Entry // the source znodes, with their Stats at snapshot time
	dataBytes     int         // total size of the values
}

// NewMove writes a snapshot of a subtree to an empty file. It rejects a subtree that cannot be copied
// completely because of an ephemeral znode, an unreadable znode, or a hidden password hash.
func NewMove(ctx context.Context, c *ops.Conn, path string, file io.ReadWriteSeeker, p Progress) (*Move, error) {
	if path == "/" || c.IsReserved(path) {
		return nil, &ops.Error{Op: "mv", Path: path, Err: fmt.Errorf("%w: it is the root or is reserved by ZooKeeper", ErrImmovable)}
	}

	ctx, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	m := &Move{conn: c}
	tree := &Subtree{
		Conn: c,
		Path: path,
		onVisit: func(v ops.Visit) {
			switch {
			case v.Stat.EphemeralOwner != 0:
				refuse(&ops.Error{Op: "mv", Path: v.Path, Err: fmt.Errorf("%w: it is ephemeral, and only the session that owns it could recreate it at the new path", ErrImmovable)})
			case slices.ContainsFunc(v.ACL, IsHidden):
				refuse(&ops.Error{Op: "mv", Path: v.Path, Err: ErrHidden})
			}
			m.sourceEntries = append(m.sourceEntries, ops.Entry{Path: v.Path, Stat: new(v.Stat)})
			m.dataBytes += len(v.Data)
		},
	}

	var err error
	if m.File, err = tree.Snapshot(ctx, file, p); ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

// Overlaps reports whether the subtree shares znodes with the one at path. other may have a different chroot, or
// belong to a different ensemble.
func (m *Move) Overlaps(ctx context.Context, other *ops.Conn, path string) (bool, error) {
	return (&Subtree{Conn: m.conn, Path: m.Root()}).Overlaps(ctx, other, path)
}

// RootStat returns the Stat of the subtree's root at the time of the snapshot.
func (m *Move) RootStat() ops.Stat { return *m.sourceEntries[0].Stat }

// Len returns the number of znodes.
func (m *Move) Len() int { return len(m.sourceEntries) }

// AtOnce atomically moves the subtree to another path in the same ensemble. It returns false without moving
// anything if the subtree or its counters are too large for one transaction, or if ACLs or existing znodes
// prevent the transaction.
func (m *Move) AtOnce(ctx context.Context, to string) (moved bool, err error) {
	if m.dataBytes > maxBatchBytes || len(m.sourceEntries) > maxBatchNodes {
		return false, nil
	}
	copies, err := m.copyWrites(ctx, to)
	if errors.Is(err, ops.ErrNoAuth) { // the copy cannot inherit an ACL, but it may exist already
		return false, nil
	}
	if err != nil || len(m.conn.Batches(copies)) != 1 {
		return false, err
	}

	var deletions []wire.MultiOp
	for _, e := range slices.Backward(m.sourceEntries) {
		deletions = append(deletions, ops.DeleteOp(e.Path, e.Stat.Version))
	}

	// The deletions come first. Otherwise the loser of a race would fail on the winner's copy, and take it for
	// the result of an interrupted move. A dry run has no race, and lists the writes in the order of any other move.
	txn := slices.Concat(deletions, copies)
	if dryrun.From(ctx) != nil {
		txn = slices.Concat(copies, deletions)
	}

	if err := makeParents(ctx, m.conn, to); err != nil {
		return false, err
	}

	unanswered := false // an attempt was sent and got no reply
	err = ops.Retry(ctx, ops.Unanswered, func() error {
		if unanswered {
			if gone, err := m.isSourceDeleted(ctx); gone || err != nil {
				return err
			}
		}
		if err := verifyUnchanged(ctx, m.conn, m.sourceEntries, func(was, is ops.Stat) bool { return was == is }); err != nil {
			return err
		}

		_, err := m.conn.Multi(ctx, txn)
		unanswered = unanswered || errors.Is(err, ops.ErrOutcomeUnknown)
		return err
	})

	switch {
	case errors.Is(err, ops.ErrNoAuth), errors.Is(err, ops.ErrInvalidACL), errors.Is(err, ops.ErrNodeExists), errors.Is(err, ops.ErrTooLarge):
		return false, nil
	case errors.Is(err, ErrConflict), errors.Is(err, ops.ErrBadVersion), errors.Is(err, ops.ErrNotEmpty), errors.Is(err, ops.ErrNoNode):
		return false, m.conflict(err, unanswered)
	}
	return err == nil, err
}

// conflict returns the error for an atomic move that failed with cause because the source had changed.
func (m *Move) conflict(cause error, afterLostReply bool) error {
	conflict := &ops.Error{Op: "mv", Path: m.Root(), Err: ErrConflict}
	if changed, ok := errors.AsType[*ops.Error](cause); ok && errors.Is(changed, ErrConflict) {
		conflict.Path = changed.Path
	}
	if afterLostReply {
		conflict.Err = &deletion.RetryError{Err: ErrConflict}
	}
	return conflict
}

// copyWrites returns the operations that create the copy at the path to, with the ACLs that an import would choose. It
// returns nil if restoring the [Counters] would take too many operations for one transaction.
func (m *Move) copyWrites(ctx context.Context, to string) ([]wire.MultiOp, error) {
	i := newImporter(m.conn, m, ImportOptions{Path: to})
	var txn []wire.MultiOp
	var cost int64
	at := 0
	for z, err := range m.Nodes(ctx) {
		if err != nil {
			return nil, err
		}
		steps := z.minus(Counters{Sequence: int64(m.sourceEntries[at].Stat.NumChildren)})
		at++
		cost += steps.cost(len(z.Data))
		if cost > maxBatchNodes {
			return nil, nil
		}

		z.Path = absolutePath(relativePath(z.Path, m.Root()), to)
		acl, err := i.planCreation(ctx, z)
		if err != nil {
			return nil, err
		}

		txn = append(txn, ops.CreateOp(z.Path, z.dataToWrite(), ops.CreateOptions{ACL: acl, NullData: true}))
		txn = append(txn, steps.incrementOps(z.Path, z.dataToWrite(), ops.Any)...)
	}
	return txn, nil
}

// isSourceDeleted reports whether the source was deleted, which shows that a transaction with a lost reply was
// applied.
func (m *Move) isSourceDeleted(ctx context.Context) (bool, error) {
	if err := m.conn.Sync(ctx, m.Root()); err != nil {
		return false, err
	}
	_, exists, err := m.conn.Exists(ctx, m.Root())
	return !exists && err == nil, err
}

// DeleteSource deletes the znodes that were copied, unless they have changed since.
func (m *Move) DeleteSource(ctx context.Context, p Progress) error {
	return deleteUnchanged(ctx, m.conn, m.sourceEntries, p)
}
