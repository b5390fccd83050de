package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/runner"
)

// idleWaiter is a consumer's position in the wait queue under idle/. The first idle consumer watches the
// items, so that a push wakes only one consumer. The others stand by; see standby.go and invite.go.
type idleWaiter struct {
	q *Queue

	// node is the path of the consumer's znode under idle/, or "" if the consumer is not in the wait queue.
	node string

	ahead           []string                    // names of the preceding consumers, nearest first; some may have left
	placeKnownAt    time.Time                   // when idle/ was listed; zero if it must be listed again
	events          map[string]<-chan ops.Event // watches that have not fired yet, by path
	spuriousWakeups int                         // consecutive wakeups that found no item
	wokeAt          time.Time                   // when the last wakeup was passed on to the consumer
	entriesChanged  bool                        // the last wait ended with an event for the entries
	noWatchdog      bool                        // do not start a watchdog process; see join

	invitation     *invitation // the invitation that ended the last wait, if any
	nodeVersion    int32       // version of node when it was last read; each invitation increments it
	freeSlots      int         // number of items that the consumer is waiting for
	drawsNoTickets bool        // this consumer must not be invited
	sawUninvitable bool        // the last listing of idle/ had a consumer that draws no tickets

	// processExit limits how long Consumer.Close may take when the process is about to exit. It may be nil.
	processExit *cleanup.Exit
}

// The minimum interval between spurious wakeups grows linearly, up to maxWakeups*wakeupPause.
const (
	wakeupPause = 10 * time.Millisecond
	maxWakeups  = 10
)

// maxIdleWait is the interval at which the first idle consumer rereads the queue even without a watch event.
// A server drops the event if the client lacks read permission at that moment.
const maxIdleWait = time.Minute

// wait blocks until an item may be available. last is the consumer's latest listing, which has no available
// item. due, if not zero, is when the next delayed item is due.
func (w *idleWaiter) wait(ctx context.Context, last *listing, due time.Time) error {
	w.invitation = nil
	w.entriesChanged = false

	for {
		// The first consumer lists idle/ again now and then, to rejoin if its znode was deleted.
		if w.node == "" || w.placeKnownAt.IsZero() || (len(w.ahead) == 0 && time.Since(w.placeKnownAt) >= maxIdleWait) {
			wasInLine, before := w.node != "", w.ahead
			if err := w.findPlace(ctx); err != nil {
				return err
			}
			// In a burst, the immediate predecessor can pass a silent consumer before this one sees the event.
			if wasInLine && len(before) > 0 && len(w.ahead) > 0 && before[0] != w.ahead[0] {
				if found, _ := w.mayHaveItems(ctx, last, due); found { // standBy reports an error
					return nil
				}
			}
		}

		if len(w.ahead) == 0 {
			return w.awaitChange(ctx, len(last.entries) > 0, due)
		}
		if found, err := w.standBy(ctx, last, due); found || (err != nil && !reread.ShouldRetry(ctx, err)) {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
}

// awaitChange is the wait of the first idle consumer. It blocks until the queue changes or a timer fires. If
// claimed is set, some items are claimed, so it also watches for the release of a claim.
//
// If awaitChange has to set a new watch, it returns immediately. The caller must then reread the queue, because
// the watch does not report earlier changes.
func (w *idleWaiter) awaitChange(ctx context.Context, claimed bool, due time.Time) error {
	dirs := []string{w.q.entriesDir}
	if claimed {
		dirs = append(dirs, w.q.claimsDir)
	}

	if slices.ContainsFunc(dirs, func(dir string) bool { return w.events[dir] == nil }) {
		return w.renewWatches(ctx, dirs)
	}

	limit := maxIdleWait
	if !due.IsZero() {
		limit = min(limit, time.Until(due))
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()

	var ev ops.Event
	dir := w.q.entriesDir
	select {
	case ev = <-w.events[w.q.entriesDir]:
	case ev = <-w.events[w.q.claimsDir]:
		dir = w.q.claimsDir
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	delete(w.events, dir)
	if ev.Err != nil { // not necessarily fatal: the watch may have been canceled with the context of an earlier call
		return cmp.Or(context.Cause(ctx), w.q.conn.Err())
	}

	w.entriesChanged = dir == w.q.entriesDir
	return w.throttle(ctx)
}

// renewWatches sets a watch on each of dirs that has none. It discards pending events, because the caller is about to
// reread the queue. Finishing an item fires both watches, and would otherwise wake the consumer twice.
func (w *idleWaiter) renewWatches(ctx context.Context, dirs []string) error {
	for dir, events := range w.events {
		select {
		case <-events:
			delete(w.events, dir)
		default:
		}
	}

	for _, dir := range dirs {
		if w.events[dir] != nil {
			continue
		}
		if err := w.watch(ctx, dir); err != nil {
			return err
		}
	}
	return nil
}

// throttle limits the rate of wakeups. Every claim or deletion by another consumer fires a watch, but rarely makes an
// item available. The interval counts from the previous wakeup, so a push after a quiet period is not delayed.
func (w *idleWaiter) throttle(ctx context.Context) error {
	w.spuriousWakeups = min(w.spuriousWakeups+1, maxWakeups)
	pause := time.Duration(w.spuriousWakeups)*wakeupPause - time.Since(w.wokeAt)
	if w.spuriousWakeups > 1 && pause > 0 && !await.Sleep(ctx, pause) {
		return context.Cause(ctx)
	}

	w.wokeAt = time.Now()
	return nil
}

func (w *idleWaiter) watch(ctx context.Context, dir string) error {
	for {
		var events <-chan ops.Event
		err := w.q.retryRead(ctx, func() (err error) {
			_, _, events, err = w.q.conn.ChildrenW(ctx, dir)
			return err
		})
		if errors.Is(err, ops.ErrNoNode) {
			if err = w.q.createParent(ctx, dir); err == nil {
				continue
			}
		}
		if err != nil {
			return err
		}

		if w.events == nil {
			w.events = make(map[string]<-chan ops.Event)
		}
		w.events[dir] = events
		return nil
	}
}

// findPlace joins the wait queue under idle/ if necessary, and lists the consumers ahead of this one.
func (w *idleWaiter) findPlace(ctx context.Context) error {
	w.placeKnownAt = time.Time{}
	for {
		if w.node == "" {
			if err := w.join(ctx); err != nil {
				return err
			}
		}

		names, err := w.q.children(ctx, ops.Parent(w.node))
		if err == nil {
			names, err = w.removeDuplicates(ctx, names)
		}
		if err != nil {
			return err
		}

		w.sawUninvitable = !allInvitable(names)
		slices.SortFunc(names, ops.BySequence)
		if place := slices.Index(names, ops.Base(w.node)); place >= 0 {
			w.ahead, w.placeKnownAt = names[:place], time.Now()
			slices.Reverse(w.ahead)
			return nil
		}
		w.node = "" // another client has deleted the znode, so rejoin
	}
}

// join adds the consumer to the end of the wait queue.
func (w *idleWaiter) join(ctx context.Context) error {
	if !w.noWatchdog {
		// Start a watchdog that closes the session if this process is killed, which unblocks the next consumer.
		_ = runner.Guard(w.q.conn.Conn)
	}
	w.processExit = cleanup.ExitOf(ctx)

	prefix := ""
	if !w.drawsNoTickets {
		prefix = fmt.Sprintf(invitableFormat, w.freeSlots)
	}
	node, err := w.q.register(ctx, recipelayout.QueueIdle, prefix)
	if err != nil {
		return err
	}

	w.node, w.nodeVersion = node, 0
	return nil
}

// removeDuplicates deletes this consumer's duplicate znodes and returns the remaining names. A create request
// from a lost connection may be applied in addition to its retry, and the consumer would then wait behind its
// own znode.
func (w *idleWaiter) removeDuplicates(ctx context.Context, names []string) ([]string, error) {
	own := ops.Base(w.node)
	guid := own[:len(own)-recipelayout.SequenceDigits]
	var rest []string
	for _, name := range names {
		if name == own || !strings.HasPrefix(name, guid) {
			rest = append(rest, name)
		} else if err := w.q.conn.DeleteSurely(session.WithoutFence(ctx), ops.Join(ops.Parent(w.node), name)); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// leave deletes the consumer's znode, so that the next waiting consumer watches the queue.
func (w *idleWaiter) leave(ctx context.Context) error {
	w.spuriousWakeups = 0
	w.invitation = nil
	if w.node == "" {
		return nil
	}
	err := w.q.conn.DeleteSurely(session.WithoutFence(ctx), w.node)
	if err == nil {
		w.node = ""
	}
	return err
}
