package recipes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/lease"
)

// The reasons why a lock is not acquired, or is lost. Test for them with errors.Is. An expired
// session is [ops.ErrSessionExpired].
var (
	// ErrBusy means that another client holds the lock or waits for it, and the caller did not want to wait.
	ErrBusy = reread.ErrBusy
	// ErrWaitTimeout means that the wait timed out.
	ErrWaitTimeout = errors.New("the lock did not become free in time")
	// ErrHalted means that a command failed with no retries left, and the client was configured to halt in
	// that case.
	ErrHalted = errors.New("halted after a failure")
	// ErrBadLock means that there is unexpected data under the path of a lock.
	ErrBadLock = errors.New("unexpected data under the lock path")
	// ErrBadData means that data is invalid for the recipe, for example a counter whose value is not a
	// number.
	ErrBadData = errors.New("unexpected data")
)

// LockOptions configure a request for a lock, a semaphore permit or leadership.
type LockOptions struct {
	Try    bool          // fail with ErrBusy, without writing, if the lock is not free
	Wait   time.Duration // how long to wait; 0 means forever
	Data   []byte        // the znode data, which identifies the client; nil means "host:pid"
	Kind   Kind          // kind of lock
	Layout Layout        // the client libraries to interoperate with
	Strict bool          // fail with ErrBadLock, instead of warning, if another library's client would ignore this lock
	Grace  time.Duration // how long before lease expiry the lock is reported as lost; 0 means [lease.DefaultGrace]
	Terms  Terms         // options for [Held.Run]

	// Guard starts a watchdog process that closes the session if this program is killed; see [runner.Guard].
	Guard bool

	Within string // the path of an enclosing recipe, whose ACL the lock inherits

	// KeepParents creates the missing ancestors of the path as persistent znodes, so that their values and ACLs
	// outlast the locks. Nothing deletes them, so put the changing part of a path last, as in /locks/order-17.
	KeepParents bool

	// OnMessage, if set, receives warnings for the user. It may be called from any goroutine until Acquire or
	// [Held.Run] returns.
	OnMessage func(line string)
	// OnWarning, if set, replaces OnMessage if another library's client ignores this lock, or if an interrupted
	// command is not recorded as done.
	OnWarning func(line string)
}

// Acquire blocks until it holds the lock at path. It creates the path and any missing parents as container
// znodes, which the servers delete some time after the last lock is released. They are persistent instead
// with a kazoo-compatible [Layout], or if they have a restricted ACL and any client could recreate them after
// their deletion. See also opts.KeepParents. The lock znodes inherit the ACL of the path; see [ops.Recipe].
//
// The error is ErrBusy, ErrWaitTimeout, ErrBadLock, the cause of ctx, or an error from package ops. If the
// session expires, the error matches ops.ErrSessionExpired and the position in the queue is lost. Acquire
// retries while no server is reachable. After a failure it deletes its znodes or closes the session, because
// an orphaned znode would block every client behind it. The session stays open if the request was denied or never
// sent.
//
// After an outage, even a free lock can take a quarter of the session timeout to acquire, because Acquire waits
// for [lease.Lease.Ready]. That applies with opts.Try too, and a shorter opts.Wait ends with ErrWaitTimeout.
//
// Locks are not reentrant: a second call on the same Conn waits like any other client.
func Acquire(ctx context.Context, c *ops.Conn, path string, opts LockOptions) (*Held, error) {
	return AcquireAll(ctx, c, []string{path}, opts)
}

// AcquireAll is Acquire for several paths: it returns with all locks or none. Clients that ask for the same
// locks in different orders do not deadlock.
func AcquireAll(ctx context.Context, c *ops.Conn, paths []string, opts LockOptions) (*Held, error) {
	if err := checkPaths(paths); err != nil {
		return nil, err
	}
	ctx, cancel := await.WithOptionalTimeout(ctx, opts.Wait, ErrWaitTimeout)
	defer cancel()
	h, err := acquire(ctx, c, paths, opts)
	if err != nil {
		return nil, wrapLockError(ctx, paths[0], err)
	}
	return h, nil
}

func checkPaths(paths []string) error {
	if len(paths) == 0 {
		return fmt.Errorf("lock: %w: at least one path is required", ops.ErrBadPath)
	}
	for _, path := range paths {
		if err := ops.CheckPath(path); err != nil {
			return &ops.Error{Op: "lock", Path: path, Err: err}
		}
	}
	return nil
}

// acquire joins the queue and waits. If another client deletes its znodes, it rejoins at the back.
func acquire(ctx context.Context, c *ops.Conn, paths []string, opts LockOptions) (*Held, error) {
	opts.Terms.Asked = cmp.Or(opts.Terms.Asked, time.Now())
	if opts.Try {
		for _, path := range paths {
			if err := checkFree(ctx, c, path, opts.Kind); err != nil {
				return nil, err
			}
		}
	}

	for {
		p, err := Enter(ctx, c, paths, opts)
		if err != nil {
			return nil, err
		}

		err = p.First(ctx)
		if err == nil {
			var h *Held
			if h, err = p.Hold(ctx); err == nil {
				return h, nil
			}
		}

		if err = p.giveUp(ctx, err); !errors.Is(err, lease.ErrDeleted) {
			return nil, err
		}
		if errors.Is(c.Err(), ops.ErrClosed) {
			return nil, errSessionAbandoned
		}
	}
}

// wrapLockError wraps err with the lock path. If ctx is done, the cause of ctx replaces the error of the
// interrupted request.
func wrapLockError(ctx context.Context, path string, err error) error {
	if errors.Is(err, ErrBadLock) || errors.Is(err, ErrBadData) {
		return err // the error already includes the path
	}
	if ctx.Err() != nil && !errors.Is(err, ErrBusy) && !errors.Is(err, ops.ErrNoAuth) {
		err = context.Cause(ctx)
	}
	if cause, ok := errors.AsType[*ops.Error](err); ok {
		err = cause.Err // drop the internal znode path, which means nothing to the caller
	}
	return &ops.Error{Op: "lock", Path: path, Err: err}
}

// checkFree fails with ErrBusy if a request for a lock of kind k would have to wait. It syncs first, so that
// a lagging server does not report a lock that has already been released.
func checkFree(ctx context.Context, c *ops.Conn, path string, k Kind) error {
	names, err := c.FreshChildren(ctx, path)
	if errors.Is(err, ops.ErrNoNode) {
		return nil
	}
	if err != nil {
		return err
	}

	queue, err := parseContenders(path, names)
	if len(queue.Blockers(k == Reader)) > 0 {
		return ErrBusy
	}
	return err
}

// shouldWaitForServer reports whether to retry after err: the servers are temporarily unavailable, and ctx is
// not done.
func shouldWaitForServer(ctx context.Context, err error) bool {
	return ctx.Err() == nil && ops.Transient(err)
}

// Who returns the default client name for this process, "host:pid".
func Who() string {
	host, err := os.Hostname()
	if err != nil {
		host = "?"
	}
	return fmt.Sprintf("%s:%d", host, os.Getpid())
}
