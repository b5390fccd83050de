package queue

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner"
)

// idleWaiter is a consumer's position in the wait queue under idle/. The first idle consumer watches the
// items, and each of the others watches its predecessor, so that a push wakes only one consumer.
type idleWaiter struct {
	q               *Queue
	node            string                      // path of the consumer's znode under idle/; "" if it is not in the wait queue
	events          map[string]<-chan ops.Event // watches that have not fired yet, by path
	spuriousWakeups int                         // consecutive wakeups that found no item
	noWatchdog      bool                        // do not start a watchdog process; see awaitTurn
	processExit     *cleanup.Exit               // limits how long Consumer.Close may take when the process is about to exit; may be nil
}

// The delay after a spurious wakeup grows linearly, up to maxWakeups*wakeupPause.
const (
	wakeupPause = 10 * time.Millisecond
	maxWakeups  = 10
)

// maxIdleWait is the interval at which the first idle consumer rereads the queue even without a watch event.
// A server drops the event if the client lacks read permission at that moment.
const maxIdleWait = time.Minute

// wait blocks until an item may be available: the queue changes, or a timer fires. after, if not 0, is the
// time until the next delayed item is due. If claimed is set, some items are claimed, so wait also watches
// for the release of a claim.
//
// If wait has to set a new watch, it returns immediately. The caller must then reread the queue, because the
// watch does not report earlier changes.
func (l *idleWaiter) wait(ctx context.Context, claimed bool, after time.Duration) error {
	if err := l.awaitTurn(ctx); err != nil {
		return err
	}
	dirs := []string{l.q.entriesDir}
	if claimed {
		dirs = append(dirs, l.q.claimsDir)
	}
	addedWatch := false
	for _, dir := range dirs {
		if l.events[dir] != nil {
			continue
		}
		if err := l.watch(ctx, dir); err != nil {
			return err
		}
		addedWatch = true
	}
	if addedWatch {
		return nil
	}
	timer := time.NewTimer(min(cmp.Or(after, maxIdleWait), maxIdleWait))
	defer timer.Stop()
	var ev ops.Event
	dir := l.q.entriesDir
	select {
	case ev = <-l.events[l.q.entriesDir]:
	case ev = <-l.events[l.q.claimsDir]:
		dir = l.q.claimsDir
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	delete(l.events, dir)
	if ev.Err != nil { // not necessarily fatal: the watch may have been canceled with the context of an earlier call
		return cmp.Or(context.Cause(ctx), l.q.conn.Err())
	}
	l.spuriousWakeups = min(l.spuriousWakeups+1, maxWakeups)
	// Throttle: every claim or deletion by another consumer fires the watch, but rarely makes an item
	// available.
	if l.spuriousWakeups > 1 && !await.Sleep(ctx, time.Duration(l.spuriousWakeups)*wakeupPause) {
		return context.Cause(ctx)
	}
	return nil
}

func (l *idleWaiter) watch(ctx context.Context, dir string) error {
	for {
		var events <-chan ops.Event
		err := l.q.retryRead(ctx, func() (err error) {
			_, _, events, err = l.q.conn.ChildrenW(ctx, dir)
			return err
		})
		if errors.Is(err, ops.ErrNoNode) {
			if err = l.q.createParent(ctx, dir); err == nil {
				continue
			}
		}
		if err != nil {
			return err
		}
		if l.events == nil {
			l.events = make(map[string]<-chan ops.Event)
		}
		l.events[dir] = events
		return nil
	}
}

// awaitTurn joins the wait queue under idle/ if necessary, and blocks until this consumer is at the front.
func (l *idleWaiter) awaitTurn(ctx context.Context) error {
	for {
		if l.node == "" {
			if !l.noWatchdog {
				_ = runner.Guard(l.q.conn.Conn) // start a watchdog that closes the session if this process is killed, which unblocks the next consumer
			}
			l.processExit = cleanup.ExitOf(ctx)
			node, err := l.q.register(ctx, recipelayout.QueueIdle)
			if err != nil {
				return err
			}
			l.node = node
		}
		names, err := l.q.children(ctx, ops.Parent(l.node))
		if err == nil {
			names, err = l.removeDuplicates(ctx, names)
		}
		if err != nil {
			return err
		}
		slices.SortFunc(names, ops.BySequence)
		switch place := slices.Index(names, ops.Base(l.node)); {
		case place == 0:
			return nil
		case place < 0:
			l.node = "" // another client has deleted the znode, so rejoin
		default:
			if err := l.awaitDeletion(ctx, ops.Join(ops.Parent(l.node), names[place-1])); err != nil {
				return err
			}
		}
	}
}

// removeDuplicates deletes this consumer's duplicate znodes and returns the remaining names. A create request
// from a lost connection may be applied in addition to its retry, and the consumer would then wait behind its
// own znode.
func (l *idleWaiter) removeDuplicates(ctx context.Context, names []string) ([]string, error) {
	own := ops.Base(l.node)
	guid := own[:len(own)-recipelayout.SequenceDigits]
	var rest []string
	for _, name := range names {
		if name == own || !strings.HasPrefix(name, guid) {
			rest = append(rest, name)
		} else if err := l.q.conn.DeleteSurely(ctx, ops.Join(ops.Parent(l.node), name)); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// awaitDeletion blocks until the znode is deleted or changed.
func (l *idleWaiter) awaitDeletion(ctx context.Context, before string) error {
	var events <-chan ops.Event
	err := l.q.retryRead(ctx, func() (err error) {
		_, _, events, err = l.q.conn.GetW(ctx, before)
		return err
	})
	if errors.Is(err, ops.ErrNoNode) {
		return nil
	}
	if err != nil {
		return err
	}
	select {
	case ev := <-events:
		return ev.Err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// leave deletes the consumer's znode, so that the next waiting consumer watches the queue.
func (l *idleWaiter) leave(ctx context.Context) error {
	l.spuriousWakeups = 0
	if l.node == "" {
		return nil
	}
	err := l.q.conn.DeleteSurely(ctx, l.node)
	if err == nil {
		l.node = ""
	}
	return err
}

// register creates an ephemeral sequential znode for this process and returns its path. dir is the name of
// the parent: "idle" or "workers".
func (q *Queue) register(ctx context.Context, dir string) (node string, err error) {
	guid := strings.ToLower(rand.Text())
	for {
		err := q.retryRead(ctx, func() (err error) {
			node, err = q.conn.CreateProtected(ctx, q.metaPath(dir, guid+"-"), guid, []byte(q.clientName))
			return err
		})
		if !errors.Is(err, ops.ErrNoNode) {
			return node, err
		}
		if err := q.createParent(ctx, q.metaPath(dir)); err != nil {
			return "", err
		}
	}
}

// unregister deletes a znode created by register.
func (q *Queue) unregister(node string) error {
	ctx, cancel := context.WithTimeout(context.Background(), q.conn.SessionTimeout())
	defer cancel()
	return q.conn.DeleteSurely(ctx, node)
}
