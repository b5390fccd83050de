package queue

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/reserve"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Limits that apply unless PushOptions.Force is set. ZooKeeper keeps everything in memory, and sends a znode
// or a list of children in one response.
//
// MaxEntries is approximate, because a transaction cannot test the number of items. Concurrent pushes can each find
// room, and together exceed the limit. A [Queue] also skips the check for up to 256 items in flight, if its last push
// found the queue at most half full less than a second ago. Those items exceed the limit if other producers have
// filled the queue since.
const (
	MaxEntries = 10_000    // items per queue
	MaxBytes   = 256 << 10 // bytes per item
)

// maxForcedItemBytes is the item size limit that applies even with PushOptions.Force. It leaves room in a
// request for the metadata that is added if the item becomes a dead letter.
const maxForcedItemBytes = ops.MaxRequest - 4<<10

// PushOptions configure [Queue.Push].
type PushOptions struct {
	// Priority orders the items: lower numbers come first, and the range depends on the layout. Unless Prioritized is
	// set, 0 and DefaultPriority mean that the items have no priority of their own.
	Priority int

	// ID is a deduplication key: nothing is pushed if this ID was pushed today or yesterday. It makes a retry safe
	// after [ops.ErrOutcomeUnknown]. Pushes that overload one Conn can end with that error, because a call may get
	// its turn just before its deadline.
	ID string

	// Wait is how long to wait for room each time the queue is full, before failing with [ErrFull]. Zero fails at
	// once. A waiting producer polls about once a second, and producers have no order among themselves.
	Wait time.Duration

	Prioritized bool          // use Priority even if it is 0 or DefaultPriority
	Delay       time.Duration // hide the items from consumers for this long
	Force       bool          // ignore MaxEntries and MaxBytes
	Lines       bool          // the items are lines of text: commands read them with a newline at the end
}

// Push atomically adds the items, in order. It returns the number of items added, which is 0 if o.ID has been
// pushed before, even if the queue is full. With o.Wait, it waits until all items fit, unless there are more than
// MaxEntries.
//
// A lost reply never causes a duplicate. The push transaction also writes a random push ID to an ephemeral
// marker znode, so Push can check whether it was applied. Push fails with [ops.ErrOutcomeUnknown] only if the
// session is lost too, if it is a local session, which cannot own ephemeral znodes, or if ctx is done before
// the reply arrives. That error does not match the context's error.
//
// A push usually takes one round trip if it follows another on the same Queue within a second, and otherwise two.
// Concurrent calls share their round trips, but each has its own transaction. Up to 256 pushes to one queue are in
// flight on a Conn at a time, and further calls wait. Each of them has a marker, which counts towards a quota.
func (q *Queue) Push(ctx context.Context, items [][]byte, o PushOptions) (int, error) {
	return q.pushOrWait(ctx, items, o, true)
}

// PushInBatches is like [Queue.Push], but splits the items over several transactions if necessary. On error,
// the first n items have been added. With o.Wait, it fills whatever room the queue has, and waits for more.
func (q *Queue) PushInBatches(ctx context.Context, items [][]byte, o PushOptions) (n int, err error) {
	for n < len(items) {
		extra, err := q.pushOrWait(ctx, items[n:], o, false)
		n += extra
		if extra == 0 {
			return n, err
		}
	}
	return n, nil
}

// push adds items in one transaction: all of them if atomic is set, and otherwise as many as fit into a
// batch.
func (q *Queue) push(ctx context.Context, items [][]byte, o PushOptions, atomic bool) (int, error) {
	if o.ID != "" && len(items) != 1 {
		return 0, newError(ErrOptions, "a push with an id requires exactly one item, got %d", len(items))
	}
	name, err := q.layout.newEntryPrefix(o, time.Now())
	if err != nil {
		return 0, err
	}
	if err := q.checkSizes(items, o.Force); err != nil {
		return 0, &ops.Error{Op: "queue", Path: q.path, Err: err}
	}

	clientChoosesName := o.Delay > 0 && q.layout == Kazoo
	var t *pushToken
	var preparing sync.WaitGroup // concurrent with checkCapacity, to save round trips
	preparing.Go(func() { q.conn.Prepare(ctx) })
	// A push with an ID needs no pushToken, because the ID's persistent znode serves the same purpose.
	if session.IsOneShot(ctx) && !o.Lines && o.ID == "" {
		// This write is tracked separately, because an unanswered token leaves no doubt about the item.
		preparing.Go(func() { t = q.createToken(session.TrackWrites(ctx)) })
	}

	var next int64
	switch {
	case clientChoosesName:
		next, _, err = q.checkCapacity(ctx, len(items), o.Force)
	case o.Force:
		// No limit applies.
	case q.headroom.take(len(items)):
		defer q.headroom.giveBack(len(items))
	default:
		_, _, err = q.checkCapacity(ctx, len(items), false)
	}
	preparing.Wait()
	if err != nil {
		if t != nil {
			q.deleteToken(ctx, t)
		}
		return 0, err
	}

	writes := make([][]wire.MultiOp, len(items))
	for n, item := range items {
		if clientChoosesName {
			writes[n] = q.delayedPushOps(name, next+int64(n), item, o)
		} else {
			writes[n] = []wire.MultiOp{txn.CreateSequential(q.entryPath(name), q.layout.encodeItem(item))}
		}
	}
	if !atomic {
		writes = writes[:q.conn.BatchLength(ctx, writes)]
	}

	all := slices.Concat(writes...)
	if t != nil {
		err = q.pushWithToken(ctx, all, t)
	} else {
		err = q.createEntries(ctx, all, o.Lines && !clientChoosesName, func(all []wire.MultiOp) ([]wire.MultiResult, error) { return q.pushOnce(ctx, all, o.ID) })
	}
	if errors.Is(err, errDuplicateID) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return len(writes), nil
}

// checkSizes rejects items that are too large.
func (q *Queue) checkSizes(items [][]byte, force bool) error {
	for _, item := range items {
		switch n := len(q.layout.encodeItem(item)); {
		case n > maxForcedItemBytes:
			return newError(ErrTooLong, "an item has %d bytes; the limit is %d", len(item), maxForcedItemBytes)
		case len(item) > MaxBytes && !force:
			return newError(ErrTooLong, "an item has %d bytes: more than %d make ZooKeeper slow for all clients", len(item), MaxBytes)
		}
	}
	return nil
}

// checkCapacity rejects a push that would exceed MaxEntries or exhaust the sequence numbers, unless force is
// set. It returns the next sequence number, and how many more items the queue accepts.
func (q *Queue) checkCapacity(ctx context.Context, extra int, force bool) (next int64, room int, err error) {
	next, count, err := q.statEntries(ctx)
	room = MaxEntries - count
	if err == nil {
		q.headroom.recordCheck(next, count)
	}

	switch {
	case err != nil, force:
		return next, room, err
	case next+int64(extra) >= math.MaxInt32:
		err = q.errSequenceExhausted()
	case extra > room:
		err = newError(ErrFull, "the queue would have %d items: more than %d make ZooKeeper slow for all clients", count+extra, MaxEntries)
	default:
		return next, room, nil
	}
	return 0, 0, &ops.Error{Op: "queue", Path: q.path, Err: err}
}

// statEntries returns the sequence number that the next item will get, and the current number of items.
func (q *Queue) statEntries(ctx context.Context) (next int64, count int, err error) {
	var stat ops.Stat
	err = q.retryRead(ctx, func() (err error) {
		stat, _, err = q.conn.Exists(ctx, q.entriesDir)
		return err
	})
	return int64(uint32(stat.Cversion+stat.NumChildren) / 2), int(stat.NumChildren), err
}

func (q *Queue) errSequenceExhausted() error {
	return newError(ErrBad, "the queue's sequence numbers are used up, or the queue was copied without its counter; "+
		"delete %s when the queue is empty, or repeat the copy with its counters", q.entriesDir)
}

// delayedPushOps returns the operations that push a delayed item. The item's znode cannot be sequential,
// because the same transaction must hide it with a claim of the same name. The client therefore builds the
// name itself, from the sequence number that the server would assign, so that the item sorts in push order.
func (q *Queue) delayedPushOps(name string, number int64, item []byte, o PushOptions) []wire.MultiOp {
	name = fmt.Sprintf("%s%010d-%s", name, number, rand.Text()[:8])
	if o.Lines {
		name += lineSuffix
	}

	create := txn.Create(q.entryPath(name), q.layout.encodeItem(item))
	return append([]wire.MultiOp{create}, q.delayOps(name, o.Delay)...)
}

// recordIDOps returns the operations that record id under today's date; the last operation creates the
// record. They fail if id is already recorded for yesterday, today or tomorrow (another machine's clock may
// be ahead). Creating and deleting a znode asserts that it does not exist.
func recordIDOps(dir, id, push string, now time.Time) []wire.MultiOp {
	var all []wire.MultiOp
	for _, days := range []int{-1, 1} {
		path := idPath(dir, id, now, days)
		all = append(all, txn.Create(path, nil), txn.Delete(path))
	}
	return append(all, txn.Create(idPath(dir, id, now, 0), []byte(push)))
}

// idPath returns the path of the record of id for the day that is offsetDays after now.
func idPath(dir, id string, now time.Time, offsetDays int) string {
	return dir + utcDate(now, offsetDays) + "/id-" + url.PathEscape(id)
}

// utcDate returns the UTC date that is offsetDays after now, as YYYY-MM-DD.
func utcDate(now time.Time, offsetDays int) string {
	return now.UTC().AddDate(0, 0, offsetDays).Format(time.DateOnly)
}

// removeOldIDs deletes the deduplication records of days that pushes no longer check. It is called when a
// push has created newDay, the parent znode for a day. The creation time of newDay gives the server's clock.
// Both clocks must agree that a day is over, so that one wrong clock cannot delete every producer's IDs. Errors
// are ignored, because the next such call deletes any leftovers.
func (q *Queue) removeOldIDs(ctx context.Context, newDay string, now time.Time) {
	// Overlapping pushes all find the day's parent missing, and would each try to delete every record.
	turn := reserve.Try(q.conn.Conn, q.metaPath(recipelayout.QueueIDs))
	if turn == nil {
		return
	}
	defer turn.Free()

	days, err := q.children(ctx, q.metaPath(recipelayout.QueueIDs))
	if err != nil || len(days) == 0 || slices.Min(days) >= utcDate(now, -2) {
		return
	}
	stat, err := q.conn.Stat(ctx, newDay)
	for _, d := range days {
		if err == nil && d < min(utcDate(now, -2), utcDate(stat.Created(), -2)) {
			_, err = q.conn.Remove(ctx, q.metaPath(recipelayout.QueueIDs, d), ops.RemoveOptions{Recursive: true})
		}
	}
}
