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
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner"
)

// waitingLine is the place of a consumer among the waiting ones. The first of them watches the queue, and
// each other one the consumer before it, so that a push wakes one consumer.
type waitingLine struct {
	q       *Queue
	node    string                      // the znode of the waiting consumer; "" if it does not wait
	events  map[string]<-chan ops.Event // by path: the watches without an event yet
	wakeups int                         // in a row, without an item to take
	noGuard bool
}

// The pause after a wakeup without an item grows by wakeupPause with each, up to maxWakeups times.
const (
	wakeupPause = 10 * time.Millisecond
	maxWakeups  = 10
)

// longestWait is the time after which the first consumer reads the queue without an event. A server sends none to a
// client that may not read the znode at that moment.
const longestWait = time.Minute

// wait returns when there may be an item to take: after a change of the queue, or after the time
// after, unless that is 0. When it has set a watch, it returns at once, because the caller has to
// read the queue again. claimed says that the queue has entries whose consumers may put them back.
func (l *waitingLine) wait(ctx context.Context, claimed bool, after time.Duration) error {
	if err := l.awaitTurn(ctx); err != nil {
		return err
	}
	folders := []string{l.q.entries}
	if claimed {
		folders = append(folders, l.q.taken)
	}
	armed := false
	for _, folder := range folders {
		if l.events[folder] != nil {
			continue
		}
		if err := l.watch(ctx, folder); err != nil {
			return err
		}
		armed = true
	}
	if armed {
		return nil
	}
	timer := time.NewTimer(min(cmp.Or(after, longestWait), longestWait))
	defer timer.Stop()
	var ev ops.Event
	folder := l.q.entries
	select {
	case ev = <-l.events[l.q.entries]:
	case ev = <-l.events[l.q.taken]:
		folder = l.q.taken
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	delete(l.events, folder)
	if ev.Err != nil { // the watch may also have ended with the context of an earlier call
		return cmp.Or(context.Cause(ctx), l.q.c.Err())
	}
	l.wakeups = min(l.wakeups+1, maxWakeups)
	// Each step of the other consumers is a change, but seldom an item.
	if l.wakeups > 1 && !await.Pause(ctx, time.Duration(l.wakeups)*wakeupPause) {
		return context.Cause(ctx)
	}
	return nil
}

func (l *waitingLine) watch(ctx context.Context, folder string) error {
	for {
		var events <-chan ops.Event
		err := l.q.retryRead(ctx, func() (err error) {
			_, _, events, err = l.q.c.ChildrenW(ctx, folder)
			return err
		})
		if errors.Is(err, ops.ErrNoNode) {
			if err = l.q.makeFolder(ctx, folder); err == nil {
				continue
			}
		}
		if err != nil {
			return err
		}
		if l.events == nil {
			l.events = make(map[string]<-chan ops.Event)
		}
		l.events[folder] = events
		return nil
	}
}

// awaitTurn creates the znode of the waiting consumer if it has none, and returns when it is the
// first.
func (l *waitingLine) awaitTurn(ctx context.Context) error {
	for {
		if l.node == "" {
			if !l.noGuard {
				_ = runner.Guard(l.q.c.Conn) // without a guard, the next consumer waits for the session timeout if this process is killed
			}
			node, err := l.q.register(ctx, recipelayout.QueueIdle)
			if err != nil {
				return err
			}
			l.node = node
		}
		names, err := l.q.list(ctx, ops.Parent(l.node))
		if err == nil {
			names, err = l.removeOthers(ctx, names)
		}
		if err != nil {
			return err
		}
		slices.SortFunc(names, ops.BySequence)
		switch place := slices.Index(names, ops.Base(l.node)); {
		case place == 0:
			return nil
		case place < 0:
			l.node = "" // a user has deleted it
		default:
			if err := l.awaitDeletion(ctx, ops.Join(ops.Parent(l.node), names[place-1])); err != nil {
				return err
			}
		}
	}
}

// removeOthers deletes other znodes of this consumer. A create request may be applied after its
// connection was lost and after a second request, and the consumer would wait behind its own znode.
func (l *waitingLine) removeOthers(ctx context.Context, names []string) ([]string, error) {
	own := ops.Base(l.node)
	guid := own[:len(own)-recipelayout.SequenceDigits]
	var rest []string
	for _, name := range names {
		if name == own || !strings.HasPrefix(name, guid) {
			rest = append(rest, name)
		} else if err := l.q.c.DeleteSurely(ctx, ops.Join(ops.Parent(l.node), name)); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// awaitDeletion returns when a znode may be deleted.
func (l *waitingLine) awaitDeletion(ctx context.Context, before string) error {
	var events <-chan ops.Event
	err := l.q.retryRead(ctx, func() (err error) {
		_, _, events, err = l.q.c.GetW(ctx, before)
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
func (l *waitingLine) leave(ctx context.Context) error {
	l.wakeups = 0
	if l.node == "" {
		return nil
	}
	err := l.q.c.DeleteSurely(ctx, l.node)
	if err == nil {
		l.node = ""
	}
	return err
}

// register creates an ephemeral znode for this process in one of the folders.
func (q *Queue) register(ctx context.Context, folder string) (node string, err error) {
	guid := strings.ToLower(rand.Text())
	for {
		err := q.retryRead(ctx, func() (err error) {
			node, err = q.c.CreateProtected(ctx, q.sidePath(folder, guid+"-"), guid, []byte(q.who))
			return err
		})
		if !errors.Is(err, ops.ErrNoNode) {
			return node, err
		}
		if err := q.makeFolder(ctx, q.sidePath(folder)); err != nil {
			return "", err
		}
	}
}

// unregister deletes the znode of register.
func (q *Queue) unregister(node string) error {
	ctx, cancel := context.WithTimeout(context.Background(), q.c.SessionTimeout())
	defer cancel()
	return q.c.DeleteSurely(ctx, node)
}
