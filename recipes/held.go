package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Held represents an acquired lock, permit or leadership, or several locks that were acquired together. It is
// safe for concurrent use and implements [runner.Lease].
//
// [runner.Lease]: https://pkg.go.dev/github.com/zooctl/zooctl/recipes/runner#Lease
type Held struct {
	*lease.Lease
	conn             *ops.Conn
	paths            []string
	firstNodePerPath []string // the holder's first znode under each path
	clientName       string   // the name that identifies this client in PATH.done, PATH.history and similar records
	kind             Kind
	layout           Layout
	fence            int64 // the fencing token; see [Held.Fence]
	runPolicy        Terms
	onMessage        func(line string)
	onWarning        func(line string)

	deleted atomic.Bool // the lock znodes are known to be gone

	mu          sync.Mutex
	released    bool                                        // a release has begun
	runs        int                                         // number of calls to Run in progress
	contexts    map[context.Context]context.CancelCauseFunc // live contexts returned by Context
	clock       serverClock
	markerNodes []string // the PATH.held znodes from [Held.Settle]; Release deletes them unless the lock was lost
	// pathsToRecheck lists the lock paths to check for incompatible clients on release; see watchIncompatibleClients.
	// It does not change once the last Run has ended.
	pathsToRecheck []string
}

// Path returns the lock path. With several locks, it returns the first in sorted order.
func (h *Held) Path() string { return h.paths[0] }

// Paths returns the paths of all locks, sorted.
func (h *Held) Paths() []string { return h.paths }

// Fence returns the fencing token: the zxid of the transaction that created the lock znode. It is greater
// than the token of every earlier holder, so a system that receives writes can reject any token smaller than
// the largest it has seen. All locks in an ensemble draw their tokens from the same sequence.
func (h *Held) Fence() int64 { return h.fence }

// Context returns a context for the work done under the lock. It is canceled when ctx is done, when the lock
// is lost, or just before Release releases the lock. After a loss, its cause matches both [runner.ErrNoLease]
// and the result of Err.
func (h *Held) Context(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	cancelAsLost := func() { cancel(fmt.Errorf("%w: %w", runner.ErrNoLease, h.Err())) }

	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.Err() != nil:
		cancelAsLost()
	case h.released:
		cancel(nil)
	case h.contexts == nil:
		h.contexts = make(map[context.Context]context.CancelCauseFunc)
	}
	if ctx.Err() != nil {
		return ctx
	}

	h.contexts[ctx] = cancel
	go func() { // exits when ctx is done
		select {
		case <-h.Lost():
			cancelAsLost()
		case <-ctx.Done():
		}

		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.contexts, ctx)
	}()

	return ctx
}

// addPath adds path to one of the lists that h.mu guards, unless the list already has it.
func (h *Held) addPath(list *[]string, path string) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if !slices.Contains(*list, path) {
		*list = append(*list, path)
	}
}

// cancelContexts cancels all contexts that Context has returned or will return.
func (h *Held) cancelContexts() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.released = true
	if h.Err() != nil {
		return // the goroutines started by Context cancel them with the cause of the loss
	}
	for _, cancel := range h.contexts {
		cancel(nil)
	}
}

// Release deletes the lock znodes in one transaction. The first call stops the lease, so the Lost channel is
// never closed afterwards.
//
// The lock is released even if ctx is done or its fence is lost, so "defer held.Release(ctx)" is safe. If ctx is
// already done, Release waits for the servers long enough to cover a leader election. Otherwise it waits until ctx
// is done, for at most the session timeout. If it stops waiting, it returns an error, and the lock is released in
// the background as soon as a server is reachable.
//
// Release never closes the Conn. It may be called again after an error, and does nothing after a success. It does
// not stop a command that [Held.Run] is running; cancel the context of Run instead.
func (h *Held) Release(ctx context.Context) error {
	if h.deleted.Load() {
		return nil
	}
	h.cancelContexts()
	h.Stop()

	detached := context.WithoutCancel(ctx)
	limit := h.conn.SessionTimeout()
	if ctx.Err() != nil {
		ctx, limit = detached, min(releaseTimeout, limit)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	done := make(chan error, 1)
	go func() { // exits when the session ends, at the latest
		_, err := h.release(detached, h.deleteOnce)
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return &ops.Error{Op: "release", Path: h.Path(), Err: ctx.Err()}
	}
}

// release implements Release. If it finds that the lock was already lost, lost is the reason.
func (h *Held) release(ctx context.Context, deleteOnce deleteFunc) (lost, err error) {
	h.cancelContexts()
	h.Stop()
	// The heartbeat has stopped, so this timer takes over disconnecting from an unresponsive server.
	timer := time.AfterFunc(leasetime.Budget{Timeout: h.conn.SessionTimeout()}.ReplyTimeout(), h.conn.Cut)
	defer timer.Stop()

	lost, err = h.deleteWithMarkers(ctx, deleteOnce)
	if err == nil {
		h.deleted.Store(true)
		return nil, nil
	}

	if err := h.conn.DeleteSurely(session.WithoutFence(ctx), h.Nodes()...); err != nil && h.conn.Err() == nil {
		return lost, &ops.Error{Op: "release", Path: h.Path(), Err: err}
	}
	h.deleted.Store(true)

	// A session that expired before its timeout was terminated from outside.
	if errors.Is(h.conn.Err(), ops.ErrSessionExpired) && time.Now().Before(h.Deadline()) {
		lost = h.conn.Err()
	}
	return lost, nil
}

// deleteWithMarkers deletes the lock znodes and the PATH.held markers (see [Held.Settle]) in one transaction.
// Markers are never deleted separately, because they belong to the next holder once the lock znodes are gone.
// lost is non-nil if a lock znode was already missing before the first attempt.
func (h *Held) deleteWithMarkers(ctx context.Context, deleteOnce deleteFunc) (lost, err error) {
	var markers []string
	if h.Err() == nil {
		h.mu.Lock()
		markers = slices.Clone(h.markerNodes)
		h.mu.Unlock()
	}

	// After a lost fence the markers stay, because the work was cut short. The caller then deletes just the lock.
	if len(markers) == 0 {
		ctx = session.WithoutFence(ctx)
	}

	unanswered := false
	shouldRetry := func(err error) bool {
		unanswered = unanswered || errors.Is(err, ops.ErrOutcomeUnknown)
		if cause, ok := errors.AsType[*ops.Error](err); ok && errors.Is(err, ops.ErrNoNode) && slices.Contains(markers, cause.Path) {
			markers = slices.DeleteFunc(markers, func(marker string) bool { return marker == cause.Path })
			return true
		}
		return len(markers) > 0 && ops.Unanswered(err)
	}

	err = ops.Retry(ctx, shouldRetry, func() error { return deleteOnce(ctx, append(h.Nodes(), markers...)) })
	if errors.Is(err, ops.ErrNoNode) && !unanswered {
		lost = lease.ErrDeleted
	}
	return lost, err
}

// deleteFunc deletes znodes with a single request and no retry. ErrNoNode therefore cannot be caused by an
// earlier attempt within the same call.
type deleteFunc func(ctx context.Context, nodes []string) error

func (h *Held) deleteOnce(ctx context.Context, nodes []string) error {
	if len(nodes) == 1 {
		return h.conn.Delete(ctx, nodes[0], ops.Any)
	}
	_, err := h.conn.Multi(ctx, deleteOps(nodes))
	return err
}

func deleteOps(nodes []string) (txn []wire.MultiOp) {
	for _, node := range nodes {
		txn = append(txn, ops.DeleteOp(node, ops.Any))
	}
	return txn
}
