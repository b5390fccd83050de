package queue

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// roomPollInterval is how often a producer checks a full queue. The consumers have a long backlog meanwhile. A watch
// would wake every producer for each finished item, and setting it lists all items.
const roomPollInterval = time.Second

// maxWaitingBatch is how many items a producer that may wait offers at a time. If it offered more than a queue can
// hold, it would pause before every transaction, even while the queue is empty.
const maxWaitingBatch = MaxEntries / 10

// pushOrWait is like push, but applies backpressure: if the items do not fit, it waits for up to o.Wait.
//
// Unless atomic is set, it fills whatever room the consumers make. Waiting for room for all items would time out
// although the consumers make progress, and producers with fewer items would always take the room first.
func (q *Queue) pushOrWait(ctx context.Context, items [][]byte, o PushOptions, atomic bool) (int, error) {
	need := 1
	if atomic {
		need = len(items)
	} else if o.Wait > 0 {
		items = items[:min(len(items), maxWaitingBatch)]
	}

	n, err := q.push(ctx, items, o, atomic)
	if errors.Is(err, ErrFull) && o.ID != "" && q.isRecordedID(ctx, o.ID) {
		return 0, nil // a repeated push adds nothing, so it needs no room
	}

	mayWait := o.Wait > 0 && need <= MaxEntries
	if !mayWait || !errors.Is(err, ErrFull) {
		return n, err
	}

	room, err := q.awaitRoom(ctx, need, o.Wait)
	if err != nil {
		return 0, err
	}

	// The first attempt has checked the sizes, and awaitRoom has just checked the capacity.
	o.Force = true
	return q.push(ctx, items[:min(room, len(items))], o, atomic)
}

// isRecordedID reports whether a push with this ID is known to be a duplicate. After an error it reports false, because
// the push's own transaction checks the ID again.
func (q *Queue) isRecordedID(ctx context.Context, id string) bool {
	dir, now := q.metaPath(recipelayout.QueueIDs, ""), time.Now()
	paths := []string{idPath(dir, id, now, -1), idPath(dir, id, now, 0), idPath(dir, id, now, 1)}

	found, err := q.conn.ReadAll(ctx, paths, ops.Want{Stat: true})
	return err == nil && slices.ContainsFunc(found, func(f ops.Found) bool { return f.Err == nil })
}

// awaitRoom polls until the queue has room for at least need items, and returns for how many. It pauses before the
// first poll too, so that a producer that keeps the queue full writes once per interval instead of once per item.
func (q *Queue) awaitRoom(ctx context.Context, need int, limit time.Duration) (int, error) {
	deadline := time.Now().Add(limit)
	timedOut := &ops.Error{Op: "queue", Path: q.path, Err: newError(ErrFull, "timed out after %v waiting for room in the queue", limit)}

	// The last poll is sent at the deadline, and needs time for its reply.
	ctx, cancel := context.WithDeadlineCause(ctx, deadline.Add(roomPollInterval), timedOut)
	defer cancel()

	for await.Sleep(ctx, min(await.Jitter(roomPollInterval), time.Until(deadline))) {
		_, room, err := q.checkCapacity(ctx, need, false)
		keepWaiting := errors.Is(err, ErrFull) || ops.Transient(err)
		switch {
		case ctx.Err() != nil:
			return 0, context.Cause(ctx)
		case !keepWaiting:
			return room, err
		case !time.Now().Before(deadline):
			return 0, timedOut
		}
	}
	return 0, context.Cause(ctx)
}
