package queue

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// The first idle consumer may be frozen or cut off, and then keeps its place until its session expires. The
// consumers behind it therefore stand by: they poll the queue's Stat, and claim items that are left waiting.
// The interval grows with the distance from the front, which keeps a long wait queue cheap.
//
// Each consumer watches several predecessors, so that it learns when it nears the front even if its immediate
// predecessor is the silent one. A frozen host can silence all of those at once, so the front of the line and
// every tenth later consumer, by sequence number, never wait longer than lookoutDelay.
const (
	watchedPredecessors  = 3
	standbyDelay         = 2 * time.Second
	standbyDelayPerPlace = time.Second
	frontPlaces          = 20
	lookoutDelay         = 7 * time.Second
)

// pollGrace is how long a consumer waits after its poll has found an item. The item may have been pushed just now,
// and the consumer would then race with those that are about to be invited.
const pollGrace = 500 * time.Millisecond

// standBy waits until a predecessor leaves, an invitation arrives or a poll finds an item. It reports whether the
// consumer should reread the queue. last is its latest listing, and due is when the first delay in it ends, if there
// is one.
func (w *idleWaiter) standBy(ctx context.Context, last *listing, due time.Time) (bool, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // releases the watches

	var left [watchedPredecessors]<-chan ops.Event
	for i, name := range w.ahead[:min(len(w.ahead), len(left))] {
		var err error
		if _, _, left[i], err = w.q.conn.GetW(ctx, ops.Join(ops.Parent(w.node), name)); errors.Is(err, ops.ErrNoNode) {
			return w.predecessorLeft(ctx, i, last, due)
		} else if err != nil {
			return false, err
		}
	}

	interval := min(standbyDelay+time.Duration(len(w.ahead))*standbyDelayPerPlace, maxIdleWait)
	if len(w.ahead) < frontPlaces || strings.HasSuffix(w.node, "0") {
		interval = min(interval, lookoutDelay)
	}

	found := false
	for {
		var ev ops.Event
		i := 0
		select {
		case ev = <-left[0]:
		case ev = <-left[1]:
			i = 1
		case ev = <-left[2]:
			i = 2
		case <-time.After(interval):
			if found {
				return true, nil
			}

			var err error
			if found, err = w.mayHaveItems(ctx, last, due); err != nil {
				return false, err
			}
			if found {
				interval = pollGrace
			}
			continue
		}

		switch ev.Type {
		case "changed":
			return w.readInvitation(ctx)
		case "deleted":
			return w.predecessorLeft(ctx, i, last, due)
		}
		return false, ev.Err
	}
}

// predecessorLeft handles the departure of w.ahead[i]. The results are those of standBy.
func (w *idleWaiter) predecessorLeft(ctx context.Context, i int, last *listing, due time.Time) (bool, error) {
	if i > 0 && len(w.ahead) <= watchedPredecessors { // all predecessors are watched, so no listing is needed
		w.ahead = slices.Delete(w.ahead, i, i+1)
		return false, nil
	}
	w.placeKnownAt = time.Time{}
	if i > 0 || len(w.ahead) == 1 {
		return false, nil
	}
	// The immediate predecessor may have passed a silent consumer. Follow it at once, so that a burst of
	// items is delayed only once.
	return w.mayHaveItems(ctx, last, due)
}

// mayHaveItems reports whether an item may have become available since the last listing.
func (w *idleWaiter) mayHaveItems(ctx context.Context, last *listing, due time.Time) (bool, error) {
	entries, _, err := w.q.conn.Exists(ctx, w.q.entriesDir)
	var claims ops.Stat
	if err == nil && entries.NumChildren > 0 {
		claims, _, err = w.q.conn.Exists(ctx, w.q.claimsDir)
	}
	switch {
	case errors.Is(err, ops.ErrNoAuth): // the first consumer reports this; a brief ACL change must not stop them all
		return false, nil
	case err != nil:
		return false, err
	case entries.NumChildren == 0:
		return len(last.entries) > 0, nil // a draining consumer can exit now
	case !due.IsZero() && time.Now().After(due) && len(w.ahead) <= watchedPredecessors:
		// Only the consumers at the front react, because a due item must not wake the whole fleet.
		return true, nil
	case haveSameChildren(entries, last.entriesStat) && haveSameChildren(claims, last.claimsStat):
		return false, nil
	}

	// The counts do not reveal new delayed items, so consumers near the front reread the queue after any change.
	return entries.NumChildren > claims.NumChildren || len(w.ahead) < watchedPredecessors, nil
}

// haveSameChildren reports whether no child was created or deleted between two Stats of a znode. On ClickHouse Keeper,
// a deletion does not raise the Pzxid.
func haveSameChildren(a, b ops.Stat) bool {
	return a.Pzxid == b.Pzxid && a.NumChildren == b.NumChildren
}
