package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// First blocks until the client is at the front of every queue. A [Reader] blocks until only readers are
// ahead of it. With LockOptions.Try, First fails with [ErrBusy] instead of blocking.
//
// Other possible errors are the cause of ctx, [lease.ErrDeleted], [ErrBadLock] and errors from package ops.
func (p *Place) First(ctx context.Context) error {
	for again := true; again; {
		again = false
		for _, s := range p.entries {
			waited, err := p.awaitFirst(ctx, s)
			if err != nil {
				return err
			}
			again = again || (waited && len(p.entries) > 1) // a znode in another queue may have been deleted meanwhile
		}
	}
	return nil
}

func (p *Place) awaitFirst(ctx context.Context, s *queueEntry) (waited bool, err error) {
	var ahead []string // one znode of each client ahead, unless the queue belongs to a larger recipe
	for ; ; waited = true {
		before, err := p.blockers(ctx, s)
		switch {
		case waited && len(ahead) != 1 && errors.Is(err, ops.ErrNoAuth) && session.IsOwnedByProgram(ctx):
			// It is not this client's turn. Its predecessor may have stepped aside.
			return true, p.access(s.path, ahead).StepAside(err, ahead...)
		case err != nil, len(before) == 0:
			return waited, err
		case p.opts.Try:
			return waited, ErrBusy
		}

		ahead = nil
		if p.opts.Within == "" {
			for _, c := range before.Clients() {
				ahead = append(ahead, ops.Join(s.path, c.Name))
			}
		}

		// Reread the queue afterwards, even if there was only one predecessor: when Curator downgrades a
		// write lock to a read lock, it creates a new znode with its old sequence number.
		if err := p.awaitDeletion(ctx, ops.Join(s.path, before[len(before)-1].Name), ahead, len(before) <= maxAheadForPolling); err != nil {
			return true, err
		}
	}
}

// maxAheadForPolling limits polling to the front of the queue. A waiter with at most this many znodes ahead
// of it periodically checks that its own znodes still exist. Waiters farther back notice a deletion when
// their predecessor leaves.
const maxAheadForPolling = 10

// awaitEvent returns the next event from either watch and sets the watch that fired to nil. If pollOwnNodes
// is set, it also polls the Place's znodes and fails with [lease.ErrDeleted] if one is deleted. It sends no
// writes. After a temporary loss of permissions, it returns an empty event, and the caller must reread.
func (p *Place) awaitEvent(ctx context.Context, watches *waitWatches, pollOwnNodes bool) (ops.Event, error) {
	p.startWatchdog()

	times := leasetime.Budget{Timeout: p.conn.SessionTimeout()}
	var tick <-chan time.Time
	if pollOwnNodes {
		tick = time.Tick(times.HeartbeatInterval())
	}

	for {
		var ev ops.Event
		select {
		case ev = <-watches.holders:
			watches.holders = nil
		case ev = <-watches.limit:
			watches.limit = nil
		case <-tick:
			ev = p.checkOwnNodes(ctx, times.ReplyTimeout())
			if ev.Err == nil {
				continue
			}
		case <-ctx.Done():
			return ev, context.Cause(ctx)
		}

		if !errors.Is(ev.Err, ops.ErrNoAuth) {
			return ev, ev.Err
		}
		watches.holders, watches.limit = nil, nil // the servers may have dropped their events
		return ops.Event{}, p.awaitAccess(ctx, ev.Path, watches.ahead)
	}
}

// checkOwnNodes returns an event with an error if one of the Place's znodes is known to be deleted, or if the
// client may have to step aside. It disconnects from a server that does not reply within limit.
func (p *Place) checkOwnNodes(ctx context.Context, limit time.Duration) ops.Event {
	if !p.conn.Connected() {
		return ops.Event{}
	}

	changed := p.conn.Changed()
	requestCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for _, node := range p.firstNodePerPath() {
		if _, exists, err := p.conn.Exists(requestCtx, node); err == nil && !exists {
			return ops.Event{Err: lease.ErrDeleted}
		} else if errors.Is(err, ops.ErrNoAuth) && session.IsOwnedByProgram(ctx) {
			return ops.Event{Path: node, Err: err}
		}
	}

	select {
	case <-changed:
	default:
		if requestCtx.Err() != nil && ctx.Err() == nil {
			p.conn.Cut()
		}
	}
	return ops.Event{}
}

// awaitDeletion blocks until the znode at path is deleted. It sets the watch with getData instead of exists.
// If the znode were already deleted, exists would leave a watch on the server until the session ends.
func (p *Place) awaitDeletion(ctx context.Context, path string, ahead []string, pollOwnNodes bool) error {
	for {
		_, _, events, err := p.conn.GetW(lockout.WatchContext(ctx), path)
		switch {
		case errors.Is(err, ops.ErrNoNode):
			return nil
		case shouldWaitForServer(ctx, err):
			continue
		case err != nil:
			return err
		}
		if ev, err := p.awaitEvent(ctx, &waitWatches{holders: events, ahead: ahead}, pollOwnNodes); err != nil || ev.Type == "deleted" {
			return err
		}
	}
}

// startWatchdog starts the watchdog process, which closes the session if this program is killed, so that the
// clients behind it can proceed immediately.
func (p *Place) startWatchdog() {
	if !p.opts.Guard {
		return
	}
	if err := runner.Guard(p.conn.Conn); err != nil && !errors.Is(err, runner.ErrUnsupported) {
		p.warnOnce(p.opts.OnMessage, fmt.Sprintf("no watchdog: if this program is killed, clients after it wait until its session times out: %v", err))
	}
}

// Before returns the number of clients that the Place has to wait for, summed over its queues. Immediately
// after Enter, it needs no request.
func (p *Place) Before(ctx context.Context) (n int, err error) {
	for _, s := range p.entries {
		before, err := p.blockers(ctx, s)
		if err != nil {
			return 0, err
		}
		n += len(before.Clients())
	}
	return n, nil
}

// blockers returns the znodes that the Place has to wait for, in queue order.
func (p *Place) blockers(ctx context.Context, s *queueEntry) (recipelayout.LockQueue, error) {
	session.MarkBlocking(p.conn.Conn)
	names, err := p.listChildren(ctx, s)
	if err != nil {
		return nil, err
	}

	queue, err := parseContenders(s.path, names)
	if err != nil {
		return nil, err
	}

	ownIndex := queue.Index(ops.Base(s.nodes[0]))
	incomplete := slices.ContainsFunc(s.nodes, func(node string) bool { return !slices.Contains(names, ops.Base(node)) })
	if ownIndex < 0 || incomplete {
		return nil, lease.ErrDeleted
	}

	if err := p.checkLockPath(ctx, s.path, names, queue); err != nil {
		return nil, err
	}
	return queue[:ownIndex].Blockers(p.opts.Kind == Reader), nil
}

// listChildren returns the children of a queue's path, after deleting any duplicates of this Place's znodes. A create
// request whose reply was lost may be applied after findUnacknowledged has looked for it, and the Place would
// then wait for its own znode.
func (p *Place) listChildren(ctx context.Context, s *queueEntry) ([]string, error) {
	names, known := s.cachedChildren, s.cachedChildren != nil
	s.cachedChildren = nil
	for !known {
		var err error
		names, _, err = p.conn.Children(ctx, s.path)
		switch {
		case errors.Is(err, ops.ErrNoNode):
			return nil, lease.ErrDeleted
		case err != nil && !shouldWaitForServer(ctx, err):
			return nil, err
		}
		known = err == nil
	}

	own, err := p.ownNodes(ctx, s, names)
	if err != nil {
		return nil, err
	}
	own = slices.DeleteFunc(own, func(path string) bool { return slices.Contains(s.nodes, path) })
	if len(own) == 0 {
		return names, nil
	}

	if err := p.conn.DeleteSurely(session.WithoutFence(ctx), own...); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(own, ops.Join(s.path, name)) }), nil
}

// sequenceWarningThreshold is the number of remaining sequence numbers below which users get a warning.
const sequenceWarningThreshold = 1 << 27

// checkLockPath fails if the path cannot be used for this lock, and warns of possible problems.
func (p *Place) checkLockPath(ctx context.Context, path string, names []string, queue recipelayout.LockQueue) error {
	switch there, err := isSemaphore(ctx, p.conn.Conn, path, names); {
	case err != nil:
		return err
	case there:
		return &ops.Error{Op: "lock", Path: path, Err: errtext.New(ErrBadLock, "the path is in use by a semaphore; use another path")}
	}

	if p.opts.OnWarning == nil && !p.opts.Strict {
		return nil
	}
	if warning := incompatibleClientWarning(path, names, p.opts.Kind, p.opts.Layout); warning != "" {
		if p.opts.Strict {
			return &ops.Error{Op: "lock", Path: path, Err: errtext.New(ErrBadLock, "%s", warning)}
		}
		p.warnOnce(p.opts.OnWarning, path+": "+warning)
	}

	if last := queue[len(queue)-1].Sequence; last > 1<<31-sequenceWarningThreshold {
		p.warnOnce(p.opts.OnMessage, fmt.Sprintf("%s: %d sequence numbers are left for the clients that queue there; delete the path when it is not in use, and they start again at 0", path, 1<<31-1-last))
	}
	return nil
}

// isSemaphore reports whether path is in use as a semaphore. names lists the children of path.
func isSemaphore(ctx context.Context, c *ops.Conn, path string, names []string) (bool, error) {
	if !slices.Contains(names, recipelayout.Permits) {
		return false, nil
	}
	if slices.Contains(names, recipelayout.PermitWaiters) {
		return true, nil
	}
	held, err := readContenders(ctx, c, ops.Join(path, recipelayout.Permits))
	return slices.ContainsFunc(held, func(c recipelayout.Contender) bool { return recipelayout.IsPermit(c.Mark) }), err
}

// readContenders reads the wait queue at path. A missing path is an empty queue.
func readContenders(ctx context.Context, c *ops.Conn, path string) (recipelayout.LockQueue, error) {
	names, err := retry(ctx, func() ([]string, error) {
		names, _, err := c.Children(ctx, path)
		return names, err
	})
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return nil, err
	}
	return parseContenders(path, names)
}

// warnOnce passes a warning to report, unless the same warning was already sent.
func (p *Place) warnOnce(report func(string), line string) {
	if report == nil || slices.Contains(p.sentWarnings, line) {
		return
	}
	p.sentWarnings = append(p.sentWarnings, line)
	report(line)
}
