package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Held is one or more locks that are held together. It may be used by several goroutines. It is a
// [runner.Lease].
//
// [runner.Lease]: https://pkg.go.dev/github.com/zooctl/zooctl/recipes/runner#Lease
type Held struct {
	*lease.Lease
	c             *ops.Conn
	paths         []string
	names         []string // a znode for each path
	who           string   // the name of the client in records
	kind          Kind
	layout        Layout
	fence         int64
	clock         serverClock
	terms         Terms
	onMessage     func(line string)
	markerNodes   []string // other znodes that Release deletes, unless the lock was lost
	listAtRelease []string // the paths that Run checks for other libraries once more

	mu       sync.Mutex
	released bool
	contexts map[context.Context]context.CancelCauseFunc // those of Context that have not ended
}

// Path returns the path of the lock, the first in order if there are several.
func (h *Held) Path() string { return h.paths[0] }

// Paths returns the paths of all locks, in order.
func (h *Held) Paths() []string { return h.paths }

// Fence returns a number that is greater than that of every earlier holder of any lock of the
// ensemble: the id of the transaction that created the znode. The target of a write can refuse a
// number that is smaller than one it has seen.
func (h *Held) Fence() int64 { return h.fence }

// Context returns a context for the work under the lock. It ends with ctx, when the lock is lost, and before
// Release frees the lock. After a loss, its cause matches both [runner.ErrNoLease] and the result of Err.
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
	go func() { // ends with ctx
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

// endContexts ends the results of Context, also future ones.
func (h *Held) endContexts() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.released = true
	if h.Err() != nil {
		return // each ends with the reason of the loss
	}
	for _, cancel := range h.contexts {
		cancel(nil)
	}
}

// Release deletes the znodes in one transaction. The lease ends with the first call, so Lost is not closed after
// that.
//
// The end of ctx does not keep the lock, so "defer held.Release(ctx)" is safe. If ctx has ended before the call,
// Release waits for the servers as long as a change of the leader may take; otherwise until ctx ends. If it gives
// up waiting, it returns an error, and the session frees the lock as soon as it reaches a server.
func (h *Held) Release(ctx context.Context) error {
	h.endContexts()
	h.Stop()
	lasting := context.WithoutCancel(ctx)
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(lasting, min(releaseTime, h.c.SessionTimeout()))
		defer cancel()
	}
	done := make(chan error, 1)
	go func() { // ends with the session at the latest
		_, err := h.release(lasting, h.deleteOnce)
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return &ops.Error{Op: "release", Path: h.Path(), Err: ctx.Err()}
	}
}

// release is Release. lost is the reason if it finds that the lock was lost before.
func (h *Held) release(ctx context.Context, deleteOnce deleteFunc) (lost, err error) {
	h.endContexts()
	h.Stop()
	// There is no heartbeat any more that would leave a silent server.
	timer := time.AfterFunc(leasetime.Budget{Timeout: h.c.SessionTimeout()}.ReplyTimeout(), h.c.Cut)
	defer timer.Stop()
	lost, err = h.deleteWithMarkers(ctx, deleteOnce)
	if err == nil {
		return nil, nil
	}
	if err := h.c.DeleteSurely(ctx, h.Nodes()...); err != nil && h.c.Err() == nil {
		return lost, &ops.Error{Op: "release", Path: h.Path(), Err: err}
	}
	if errors.Is(h.c.Err(), ops.ErrSessionExpired) && time.Now().Before(h.Deadline()) { // ended by a user, not by this wait
		lost = h.c.Err()
	}
	return lost, nil
}

// deleteWithMarkers deletes the markers only in one transaction with the znodes of the lock: once those are gone,
// the markers are the next holder's. lost is the reason if a znode of the lock was gone before the first attempt.
func (h *Held) deleteWithMarkers(ctx context.Context, deleteOnce deleteFunc) (lost, err error) {
	var markers []string
	if h.Err() == nil {
		markers = slices.Clone(h.markerNodes)
	}
	unanswered := false
	repeat := func(err error) bool {
		unanswered = unanswered || errors.Is(err, ops.ErrOutcomeUnknown)
		if bad, ok := errors.AsType[*ops.Error](err); ok && errors.Is(err, ops.ErrNoNode) && slices.Contains(markers, bad.Path) {
			markers = slices.DeleteFunc(markers, func(marker string) bool { return marker == bad.Path })
			return true
		}
		return len(markers) > 0 && ops.Unanswered(err)
	}
	err = ops.Retry(ctx, repeat, func() error { return deleteOnce(ctx, append(h.Nodes(), markers...)) })
	if errors.Is(err, ops.ErrNoNode) && !unanswered {
		lost = lease.ErrDeleted
	}
	return lost, err
}

// deleteFunc deletes znodes with one request, so that a missing one was not deleted by an earlier attempt.
type deleteFunc func(ctx context.Context, nodes []string) error

func (h *Held) deleteOnce(ctx context.Context, nodes []string) error {
	if len(nodes) == 1 {
		return h.c.Delete(ctx, nodes[0], ops.Any)
	}
	_, err := h.c.Multi(ctx, deleteOps(nodes))
	return err
}

func deleteOps(nodes []string) (txn []wire.MultiOp) {
	for _, node := range nodes {
		txn = append(txn, ops.DeleteOp(node, ops.Any))
	}
	return txn
}
