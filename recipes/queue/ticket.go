package queue

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// ticket is a persistent znode that a push creates while it reads the limits, and deletes in the transaction with its
// items. So that transaction applies once at most, and any session can tell whether it has: the push can continue on a
// new session.
type ticket struct {
	path    string
	folder  int64     // the czxid of its parent
	since   int64     // a transaction before the push
	created time.Time // by the wall clock, which also runs while the machine sleeps
}

const (
	ticketPrefix = "ticket-"
	// The ticket of a pusher that was killed is deleted after ticketLifetime. Long before, a pusher stops taking
	// the absence of its ticket for proof.
	ticketLifetime = 24 * time.Hour
	ticketTrust    = time.Hour
	// ticketDeleteTime limits the wait of a failed push for the deletion of its ticket.
	ticketDeleteTime = time.Second
)

var errTicketInconclusive = errors.New("another client may have deleted the ticket of the push")

// createTicket returns nil if the push has to do without: in a new queue, without the permission to delete, or if the
// ticket would take a round trip of its own.
func (q *Queue) createTicket(ctx context.Context) *ticket {
	now, folder := time.Now().Round(0), q.sidePath(recipelayout.QueuePushing)
	t := &ticket{path: ops.Join(folder, ticketPrefix+day(now, 0)+"-"+rand.Text()), created: now}
	create := append(txn.Absent(t.path), txn.Create(t.path, nil)) // the deletion tests the permission
	_, found, err := q.c.CreateThenRead(session.GuessACL(ctx), create, []string{folder}, nil)
	if isOutcomeUnknown(err) || (err == nil && found[0].Err != nil) {
		q.deleteTicket(ctx, t)
		return nil
	}
	if err != nil {
		return nil
	}
	t.folder, t.since = found[0].Stat.Czxid, found[0].Stat.Pzxid
	q.removeOldTickets(ctx, t, found[0].Children, ticketLifetime)
	return t
}

// deleteTicket deletes a ticket that will not be used, even if ctx has ended.
func (q *Queue) deleteTicket(ctx context.Context, t *ticket) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ticketDeleteTime)
	defer cancel()
	_ = q.c.DeleteSurely(ctx, t.path) // otherwise a later push deletes it
}

// removeOldTickets deletes the old ones among the names beside own. The date in a name saves reading the others, but
// only the servers' clock decides.
func (q *Queue) removeOldTickets(ctx context.Context, own *ticket, names []string, lifetime time.Duration) {
	paths := []string{own.path}
	for _, name := range names {
		if strings.HasPrefix(name, ticketPrefix) && name < ticketPrefix+day(own.created, -1) && len(paths) <= maxInFlight {
			paths = append(paths, q.sidePath(recipelayout.QueuePushing, name))
		}
	}
	if len(paths) == 1 {
		return
	}
	found, err := q.c.ReadAll(ctx, paths, ops.Want{Stat: true})
	if err != nil || found[0].Err != nil {
		return
	}
	_ = forEachConcurrently(found, func(i int, f *ops.Found) error { // a later push tries again
		if i == 0 || f.Err != nil || found[0].Stat.Ctime-f.Stat.Ctime < lifetime.Milliseconds() {
			return nil
		}
		return q.c.Delete(ctx, paths[i], ops.Any)
	})
}

// pushWithTicket applies a push exactly once, also if its session ends.
func (q *Queue) pushWithTicket(ctx context.Context, push []wire.MultiOp, t *ticket) error {
	all := slices.Concat([]wire.MultiOp{txn.Delete(t.path)}, push)
	unanswered := false
	err := q.write(ctx, all, func() (bool, error) {
		unanswered = true
		return q.isTicketUsed(ctx, t)
	})
	bad, _ := errors.AsType[*ops.Error](err)
	gone := errors.Is(err, ops.ErrNoNode) && bad.Path == t.path
	switch {
	case err == nil, isOutcomeUnknown(err):
		return err
	case gone && unanswered: // an earlier attempt may have been applied late
		if used, _ := q.isTicketUsed(ctx, t); !used {
			return &ops.Error{Op: "queue", Path: q.path, Err: ops.ErrOutcomeUnknown}
		}
		return nil
	case gone: // a user has deleted it
		_, err = q.pushOnce(ctx, push, "")
		return err
	}
	q.deleteTicket(ctx, t)
	if errors.Is(err, ops.ErrNodeExists) && ops.Parent(bad.Path) == q.entries { // Apache ZooKeeper repeats the last number
		return q.errUsedUp()
	}
	return err
}

// isTicketUsed reports whether the push has deleted its ticket.
func (q *Queue) isTicketUsed(ctx context.Context, t *ticket) (bool, error) {
	names, folder, err := q.c.Children(ctx, ops.Parent(t.path))
	switch {
	case err != nil, slices.Contains(names, ops.Base(t.path)):
		return false, err
	case folder.Czxid != t.folder, time.Since(t.created) > ticketTrust:
		return false, errTicketInconclusive
	}
	// The push would have changed the entries too. A change by another client looks the same.
	entries, _, err := q.c.Exists(ctx, q.entries)
	switch {
	case errors.Is(err, ops.ErrNoAuth): // a pusher need not read them
	case err != nil:
		return false, err
	case entries.Pzxid <= t.since:
		return false, errTicketInconclusive
	}
	return true, nil
}
