package barrier

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/runner"
)

var errMissedRound = errtext.New(runner.ErrNoLease, "the barrier opened while this member was disconnected, and the round has started without it")

// checkMissedRound fails if the running round of a double barrier has admitted an orphan that stands for the caller;
// see orphans.go. The caller cannot join that round with a new znode, and must not count again for the next one.
// Orphans that no round has admitted are deleted.
func (m *Member) checkMissedRound(ctx context.Context, record *waitRecord) error {
	for _, o := range record.orphans() {
		if o.record.role != record.role {
			continue
		}

		wasAdmitted, err := m.deleteUnlessAdmitted(ctx, o)
		if err != nil {
			return err
		}

		// If several goroutines have missed the round, each orphan fails one of them.
		if wasAdmitted && o.record.discard() {
			_ = m.conn.DeleteSurely(ctx, ops.Join(m.path, o.guid)) // otherwise the round waits until it expires
			return &ops.Error{Op: "barrier", Path: m.path, Err: errMissedRound}
		}
	}
	return nil
}

// deleteUnlessAdmitted reports whether the running round has admitted an orphan. If not, it deletes the orphan.
func (m *Member) deleteUnlessAdmitted(ctx context.Context, o orphan) (wasAdmitted bool, err error) {
	node := ops.Join(m.path, o.guid)
	err = reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		stat, exists, err := m.conn.Exists(ctx, node)
		if err != nil || !exists || stat.EphemeralOwner != o.record.session {
			return err == nil, nil, err
		}
		o.record.created()

		parent, _, err := m.conn.Exists(ctx, m.path)
		if err != nil {
			return false, nil, err
		}

		data, ready, err := m.conn.Get(ctx, m.readyPath())
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return false, nil, err
		}
		_, lastAdmitted := parseReady(data, ready)
		wasAdmitted = stat.Czxid <= lastAdmitted
		if wasAdmitted {
			return true, nil, nil
		}

		// A round that opens meanwhile changes the parent's version.
		_, err = m.conn.Multi(ctx, []wire.MultiOp{ops.CheckOp(m.path, parent.Version), ops.DeleteOp(node, ops.Any)})
		if isConflict(err) {
			return false, nil, nil
		}
		return err == nil || errors.Is(err, ops.ErrNoAuth), nil, err // deleteOrphans handles a denial
	})
	return wasAdmitted, err
}
