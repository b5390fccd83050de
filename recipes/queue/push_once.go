package queue

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// errDuplicateID means that PushOptions.ID has been used before.
var errDuplicateID = errors.New("an item with this id has already been pushed")

// markedPush is the state of one call of pushOnce.
type markedPush struct {
	q       *Queue
	itemOps []wire.MultiOp // the operations that add the items
	id      string         // PushOptions.ID, or ""
	pushID  string         // the random value that proves that this push was applied

	marker       *marker
	markerPath   string // the marker's path on the session on which the push began
	createMarker bool   // the next transaction creates the marker instead of setting it
}

// pushOnce applies a push exactly once. The transaction writes a random push ID to a [marker]
// and, if id is set, to the deduplication znode. After a lost reply, reading it back shows whether the
// push was applied.
func (q *Queue) pushOnce(ctx context.Context, push []wire.MultiOp, id string) ([]wire.MultiResult, error) {
	markers, err := q.sharedMarkers(ctx)
	if err != nil {
		return nil, &ops.Error{Op: "queue", Path: q.path, Err: err}
	}

	for {
		deleted := markers.deleted.Load()
		results, err := q.pushWithMarker(ctx, markers, push, id)
		if !errors.Is(err, wire.CodeQuotaExceeded) {
			return results, err
		}

		// The surplus markers of overlapping pushes may have used up the quota. Try again if any have been deleted.
		if markers.settle(ctx) != nil || markers.deleted.Load() == deleted {
			return nil, err
		}
	}
}

// pushWithMarker makes one attempt for pushOnce.
func (q *Queue) pushWithMarker(ctx context.Context, markers *markerPool, push []wire.MultiOp, id string) ([]wire.MultiResult, error) {
	m, err := markers.take(ctx, q.conn.SessionID)
	if err != nil {
		return nil, &ops.Error{Op: "queue", Path: q.path, Err: err}
	}
	defer q.freeMarker(ctx, m)

	p := markedPush{
		q:            q,
		itemOps:      push,
		id:           id,
		pushID:       rand.Text(),
		marker:       m,
		markerPath:   q.markerPath(m),
		createMarker: !m.exists,
	}

	for {
		results, err := p.send(ctx)
		if err == nil || isOutcomeUnknown(err) {
			m.exists = true
		}
		if err == nil {
			q.headroom.recordPush(p.lastItemPath(results))
			return results, nil
		}
		if !p.correctMarker(err) {
			return nil, p.explain(err)
		}
	}
}

// send commits the transaction, and finds out its outcome if the reply is lost.
func (p *markedPush) send(ctx context.Context) ([]wire.MultiResult, error) {
	all, proofPath := p.transaction()
	before := p.q.conn.Seen()
	return p.q.writeWithResults(ctx, all, func() (bool, error) { return p.wasApplied(ctx, proofPath, before) })
}

// transaction returns the operations of the push, and the path of the znode from which to read the push ID back.
func (p *markedPush) transaction() (all []wire.MultiOp, proofPath string) {
	all = append(p.markerOps(), p.itemOps...)
	if p.id == "" {
		return all, p.markerPath
	}

	all = append(all, recordIDOps(p.q.metaPath(recipelayout.QueueIDs, ""), p.id, p.pushID, time.Now())...)
	return all, all[len(all)-1].Create.Path
}

// lastItemPath returns the path of the last item that the transaction has added, or "" if its reply was lost.
func (p *markedPush) lastItemPath(results []wire.MultiResult) string {
	for _, r := range slices.Backward(results) {
		if r.Path != "" && ops.Parent(r.Path) == p.q.entriesDir {
			return r.Path
		}
	}
	return ""
}

// markerOps returns the operations that write the push ID to the marker, if the session can own one.
func (p *markedPush) markerOps() []wire.MultiOp {
	switch {
	case p.marker.isLocal:
		// A local session cannot own the marker, but the marker's parent must exist to identify the path as a queue.
		return txn.CheckAbsent(p.markerPath)
	case p.createMarker:
		return []wire.MultiOp{txn.CreateEphemeral(p.markerPath, []byte(p.pushID))}
	default:
		return []wire.MultiOp{ops.SetOp(p.markerPath, []byte(p.pushID), ops.Any)}
	}
}

// wasApplied reports whether a transaction whose reply was lost took effect. before is the last zxid that the
// client had seen when it sent the transaction.
func (p *markedPush) wasApplied(ctx context.Context, proofPath string, before int64) (bool, error) {
	data, _, err := p.q.conn.Get(ctx, proofPath)
	if !errors.Is(err, ops.ErrNoNode) {
		return string(data) == p.pushID, err
	}
	if p.id != "" {
		// The deduplication znode is persistent, so it would have outlived the session.
		return false, nil
	}

	sessionChanged := p.markerPath != p.q.markerPath(p.marker)
	switch {
	case p.marker.isLocal && sessionChanged:
		// A local session's in-flight write may still be applied.
		return false, ops.ErrOutcomeUnknown
	case p.marker.isLocal || sessionChanged:
		// The marker would be missing even if the push had been applied.
		return false, p.q.checkUnchanged(ctx, before)
	default:
		return false, nil
	}
}

// correctMarker reports whether err shows a wrong assumption about the marker. If so, it corrects the assumption
// for the next transaction.
func (p *markedPush) correctMarker(err error) bool {
	if p.marker.isLocal {
		return false
	}

	cause, _ := errors.AsType[*ops.Error](err)
	switch {
	case errors.Is(err, wire.CodeEphemeralOnLocalSession):
		p.marker.isLocal = true
	case errors.Is(err, ops.ErrNodeExists) && cause.Path == p.markerPath:
		// An earlier push has created the marker, but got no reply.
		p.createMarker = false
	case errors.Is(err, ops.ErrNoNode) && cause.Path == p.markerPath:
		// Another client has deleted the marker, or an unanswered push did not create it.
		p.createMarker = true
	default:
		return false
	}
	return true
}

// explain translates the error of a failed transaction into the error of the push.
func (p *markedPush) explain(err error) error {
	cause, _ := errors.AsType[*ops.Error](err)
	switch {
	case errors.Is(err, ops.ErrNodeExists) && ops.Parent(cause.Path) == p.q.entriesDir:
		// Once the counter is exhausted, Apache ZooKeeper repeats the last sequence number.
		return p.q.errSequenceExhausted()
	case errors.Is(err, ops.ErrNodeExists) && p.id != "":
		return errDuplicateID
	default:
		return err
	}
}

// checkUnchanged fails with [ops.ErrOutcomeUnknown] if an item may have been added since the given zxid.
func (q *Queue) checkUnchanged(ctx context.Context, before int64) error {
	entries, exists, err := q.conn.Exists(ctx, q.entriesDir)
	if err == nil && (!exists || entries.Pzxid > before) {
		return ops.ErrOutcomeUnknown
	}
	return err
}
