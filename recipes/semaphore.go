package recipes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/lease"
)

var (
	errNoFreePermit  = errtext.New(ErrBusy, "all permits are in use")
	errPathIsLock    = errtext.New(ErrBadLock, "the path is in use by a lock or an election; use another path")
	errPermitTimeout = errtext.New(ErrWaitTimeout, "no permit became free in time")
)

// AcquirePermit blocks until it holds one of the n permits of the semaphore at path. It otherwise behaves
// like [Acquire].
//
// A client holds a permit when fewer than n permit znodes precede its own. There are therefore never more
// than n holders, even if clients are killed or replies are lost. A free permit is taken immediately. If none
// is free, the client joins a wait queue, and only the first waiter watches the permits.
//
// The number of permits is stored as the data of path. It may change while permits are in use: each client
// sets it, and the last write wins. If it falls below the number of holders, they keep their permits, and the
// next client waits until enough are released. If n is 0, the stored number is left unchanged, and a new
// semaphore gets one permit.
//
// AcquirePermit fails with [ErrBadLock] if a lock or kazoo's Semaphore is in use at path, because those count
// different znodes. It fails with [ErrBadData] if the data of path is not a number of permits.
func AcquirePermit(ctx context.Context, c *ops.Conn, path string, n int, opts LockOptions) (*Held, error) {
	return (&PermitRequest{Permits: n}).Acquire(ctx, c, path, opts)
}

// PermitRequest is a request for a permit that can be resumed on a new session. It sets the number of permits
// only once, so that a reconnecting waiter does not undo a later change.
type PermitRequest struct {
	Permits int // the number of permits; 0 keeps the stored number

	wroteLimit bool // an earlier attempt has stored Permits, or there was nothing to store
}

// begin returns the state for an attempt on the session c. The caller must call end afterwards, which saves
// in r whether the number of permits has been written.
func (r *PermitRequest) begin(c *ops.Conn, path string, opts LockOptions) (s *semaphore, end func()) {
	s = &semaphore{conn: c, path: path, limit: max(r.Permits, 1), useStoredLimit: r.wroteLimit || r.Permits <= 0, opts: opts}
	return s, func() { r.wroteLimit = s.useStoredLimit }
}

// Acquire is like [AcquirePermit], with r.Permits as the number of permits.
func (r *PermitRequest) Acquire(ctx context.Context, c *ops.Conn, path string, opts LockOptions) (*Held, error) {
	if err := ops.CheckPath(path); err != nil {
		return nil, &ops.Error{Op: "semaphore", Path: path, Err: err}
	}

	ctx, cancel := await.WithOptionalTimeout(ctx, opts.Wait, errPermitTimeout)
	defer cancel()
	s, end := r.begin(c, path, opts)
	defer end()

	h, err := s.acquire(ctx)
	if err != nil {
		return nil, wrapLockError(ctx, path, err)
	}
	return h, nil
}

// semaphore holds the state of one permit request on one session.
type semaphore struct {
	conn  *ops.Conn
	path  string
	limit int // the last known number of permits

	// useStoredLimit means that the stored number takes precedence, because this client has already set it or specified
	// none.
	useStoredLimit bool

	opts             LockOptions
	missingParents   []string // parent znodes that checkAvailable found to be missing
	hasOtherChildren bool     // path has children besides leases/, the parent of the permits
	permitPrefix     string   // for [TakePermit], the name prefix of the caller's persistent permit; otherwise empty
}

func (s *semaphore) acquire(ctx context.Context) (*Held, error) {
	retryable := func(err error) bool { return !s.opts.Try && shouldWaitForServer(ctx, err) }
	if err := ops.Retry(ctx, retryable, func() error { return s.checkAvailable(ctx) }); err != nil {
		return nil, err
	}

	for {
		h, err := s.createPermit(ctx, nil)
		mustWait := errors.Is(err, errNoFreePermit) && !s.opts.Try
		if mustWait && !errors.Is(s.conn.Err(), ops.ErrClosed) {
			h, err = s.waitInQueue(ctx)
			mustWait = false
		}
		if !mustWait && !errors.Is(err, lease.ErrDeleted) {
			return h, err
		}
		if errors.Is(s.conn.Err(), ops.ErrClosed) {
			return nil, errSessionAbandoned
		}
	}
}

// checkAvailable fails if a lock or kazoo's Semaphore is in use at the path. With LockOptions.Try, it also
// fails if it can determine that no permit is free. It creates no znodes, because kazoo would count any new
// child of the path as a permit.
func (s *semaphore) checkAvailable(ctx context.Context) error {
	var survey sync.WaitGroup
	survey.Go(func() { s.missingParents = s.conn.Recipe(s.path).Survey(ctx, ancestors(s.path)...) })
	names, err := s.conn.FreshChildren(ctx, s.path)
	survey.Wait()

	permits := ops.Join(s.path, recipelayout.Permits)
	if errors.Is(err, ops.ErrNoNode) {
		if s.path != "/" { // if "/" is missing, the chroot does not exist
			s.missingParents = append(s.missingParents, s.path, permits)
		}
		return nil
	}
	if err != nil {
		return err
	}

	if !slices.Contains(names, recipelayout.Permits) {
		s.missingParents = []string{permits}
	}
	s.hasOtherChildren = slices.ContainsFunc(names, func(name string) bool { return name != recipelayout.Permits })

	if warning := incompatibleClientWarning(s.path, names, Permit, Curator); warning != "" {
		return &ops.Error{Op: "semaphore", Path: s.path, Err: errtext.New(ErrBadLock, "%s", warning)}
	}
	if queue, _ := parseContenders(s.path, names); len(queue) > 0 {
		return &ops.Error{Op: "semaphore", Path: s.path, Err: errPathIsLock}
	}

	// If the limit comes from the semaphore's znode, it is not known yet, so createPermit checks for a free permit later.
	if !s.opts.Try || s.useStoredLimit {
		return nil
	}

	names, err = s.conn.FreshChildren(ctx, permits)
	if errors.Is(err, ops.ErrNoNode) {
		return nil
	}
	if err != nil {
		return err
	}

	held, err := parseContenders(s.path, names)
	if err == nil && len(held) >= s.limit {
		return errNoFreePermit
	}
	return err
}

// waitInQueue joins the semaphore's wait queue. Once the client is at the front, it waits for a free permit.
func (s *semaphore) waitInQueue(ctx context.Context) (*Held, error) {
	opts := s.opts
	// Create a single znode, named as in Curator's mutex, because only Curator shares this queue.
	opts.Kind, opts.Layout = Selector, Curator
	opts.OnMessage = nil
	opts.OnWarning = nil
	opts.Strict = false
	opts.Within = cmp.Or(opts.Within, s.path)

	p, err := Enter(ctx, s.conn, []string{ops.Join(s.path, recipelayout.PermitWaiters)}, opts)
	if err != nil {
		return nil, err
	}

	waiting, stop := s.cancelWhenIDHasPermit(ctx)
	err = preferContextCause(waiting, p.First(waiting))
	stop()
	if err != nil {
		return nil, p.giveUp(ctx, err)
	}
	defer p.Leave()

	return s.createPermit(ctx, p)
}

// createPermit creates a permit znode. The client holds the permit once fewer than s.limit znodes precede it.
// If the client is first in the wait queue, createPermit blocks until then, and leaves that queue. If inQueue is nil,
// it fails with errNoFreePermit instead.
func (s *semaphore) createPermit(ctx context.Context, inQueue *Place) (*Held, error) {
	wait := inQueue != nil
	opts := s.opts
	opts.Kind, opts.Layout = Permit, Curator
	opts.Within = cmp.Or(opts.Within, s.path)
	root := &recipeRoot{path: s.path, data: []byte(strconv.Itoa(s.limit)), missingParents: s.missingParents, wantChildren: s.hasOtherChildren && !wait}
	s.missingParents = nil

	p, err := enterWithRoot(ctx, s.conn, []string{ops.Join(s.path, recipelayout.Permits)}, opts, root)
	if err != nil && wait {
		return nil, s.stepAsideIfDenied(ctx, err)
	} else if err != nil {
		return nil, err
	}

	err = s.syncLimit(ctx, root.snapshot, !wait)
	if err == nil {
		err = s.awaitPermit(ctx, p, wait)
	}
	if err != nil {
		return nil, p.giveUp(ctx, err)
	}

	// After a long wait, the lease needs a heartbeat, which must not delay the next waiter.
	if wait {
		inQueue.Leave()
		if errors.Is(s.conn.Err(), ops.ErrClosed) {
			return nil, errSessionAbandoned
		}
	}

	h, err := p.Hold(ctx)
	if err != nil {
		return nil, p.giveUp(ctx, err)
	}
	h.paths = []string{s.path}
	return h, nil
}

// checkNoLock fails if a lock has appeared at the path since checkAvailable. A lock that arrives later will
// see this client's znode instead. names lists the children of the path, or is nil if they have to be read.
func (s *semaphore) checkNoLock(ctx context.Context, names []string) error {
	queue, err := parseContenders(s.path, names)
	if names == nil {
		queue, err = readContenders(ctx, s.conn, s.path)
	}
	if len(queue) > 0 {
		return &ops.Error{Op: "semaphore", Path: s.path, Err: errPathIsLock}
	}
	return err
}

// syncLimit reconciles s.limit with the number of permits stored in the semaphore's znode. If
// s.useStoredLimit is set and a number is stored, it adopts that number. Otherwise it writes s.limit.
//
// prefetched, if its Stat is non-zero, is a recent read of the znode that saves a request. If checkForLock is
// set and the znode has more than one child, syncLimit also calls checkNoLock.
func (s *semaphore) syncLimit(ctx context.Context, prefetched ops.Found, checkForLock bool) error {
	for ; ; prefetched = (ops.Found{}) {
		data, stat := prefetched.Data, prefetched.Stat
		var err error
		if stat == (ops.Stat{}) {
			data, stat, err = s.conn.Get(ctx, s.path)
		}
		if err == nil && checkForLock && stat.NumChildren > 1 {
			err = s.checkNoLock(ctx, prefetched.Children)
		}

		if err == nil {
			n, cause := s.parseLimit(data)
			if cause != nil {
				return cause
			}
			if n == s.limit || (s.useStoredLimit && n > 0) {
				s.limit, s.useStoredLimit = n, true
				return nil
			}

			if _, err = s.conn.Set(ctx, s.path, []byte(strconv.Itoa(s.limit)), stat.Version); err == nil {
				s.useStoredLimit = true
				if n > 0 && s.opts.OnMessage != nil {
					s.opts.OnMessage(fmt.Sprintf("%s: the number of permits was %d and is %d now, for all clients", s.path, n, s.limit))
				}
				return nil
			}
		}

		if !reread.ShouldRetry(ctx, err) && !errors.Is(err, ops.ErrBadVersion) {
			return err
		}
	}
}

// parseLimit parses the number of permits. It returns 0 if none is set.
func (s *semaphore) parseLimit(data []byte) (int, error) {
	if len(data) == 0 {
		return 0, nil
	}
	n, ok := recipelayout.ParseCount(data)
	if !ok {
		return 0, &ops.Error{Op: "semaphore", Path: s.path, Err: errtext.New(ErrBadData, "the znode does not contain a valid permit count")}
	}
	return n, nil
}

// awaitPermit blocks until fewer than s.limit permit znodes precede p's znode. If wait is false, it fails
// with errNoFreePermit instead of blocking.
func (s *semaphore) awaitPermit(ctx context.Context, p *Place, wait bool) error {
	entry := p.entries[0]
	var changes waitWatches

	// The first pass sets no watches, because a permit may already be free.
	for watching := false; ; watching = true {
		if watching {
			err := s.setWatches(ctx, entry, &changes)
			if shouldWaitForServer(ctx, err) {
				continue
			}
			if err != nil {
				return err
			}
		}

		before, err := p.blockers(ctx, entry)
		switch {
		case err != nil && wait && !watching:
			return s.stepAsideIfDenied(ctx, err)
		case err != nil:
			return err
		case slices.ContainsFunc(before, func(c recipelayout.Contender) bool { return s.isOwnPersistentPermit(c.Name) }):
			return errHasPermit
		case len(before) < s.limit:
			return nil
		case !wait:
			return errNoFreePermit
		}

		if !watching {
			continue
		}
		if _, err := p.awaitEvent(ctx, &changes, true); err != nil {
			return err
		}
	}
}

// waitWatches holds the watches that a waiter blocks on. holders watches the predecessor in a lock queue or
// the list of permits, and limit watches the number of permits. A nil channel means that the watch is not
// set.
type waitWatches struct {
	holders, limit <-chan ops.Event
	ahead          []string // see awaitFirst
}

// setWatches sets any watches that are nil and reads the state that they cover.
func (s *semaphore) setWatches(ctx context.Context, entry *queueEntry, watches *waitWatches) (err error) {
	if watches.limit == nil {
		var data []byte
		if data, _, watches.limit, err = s.conn.GetW(ctx, s.path); err == nil {
			var n int
			if n, err = s.parseLimit(data); n > 0 {
				s.limit = n
			}
		}
	}

	if watches.holders == nil && err == nil {
		// Only this watch reports a denial, because the waiter can take a permit without rereading their number.
		entry.cachedChildren, _, watches.holders, err = s.conn.ChildrenW(lockout.WatchContext(ctx), entry.path)
	}

	if errors.Is(err, ops.ErrNoNode) {
		return lease.ErrDeleted
	}
	return err
}

// Permits returns the number of permits at path (0 if no client has set it), the holders, and the waiters in
// queue order.
func Permits(ctx context.Context, c *ops.Conn, path string) (n int, holders, waiters []Queued, err error) {
	holders, err = Contenders(ctx, c, ops.Join(path, recipelayout.Permits))
	if err == nil {
		waiters, err = Contenders(ctx, c, ops.Join(path, recipelayout.PermitWaiters))
	}
	if err != nil {
		return 0, nil, nil, err
	}

	data, _, err := c.Get(ctx, path)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return 0, nil, nil, err
	}

	var first recipelayout.FirstWaiter
	if len(waiters) > 0 {
		first.Origin = waiters[0].origin()
	}
	if limit, ok := recipelayout.ParseCount(data); ok {
		n = limit
	}
	return n, recipelayout.PermitHolders(holders, Queued.origin, n, first), waiters, nil
}

func (q Queued) origin() recipelayout.Origin {
	return recipelayout.Origin{Session: q.Stat.EphemeralOwner, Czxid: q.Stat.Czxid}
}
