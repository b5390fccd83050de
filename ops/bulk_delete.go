package ops

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/deletion"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
)

// The limits of the transactions that delete many znodes.
const (
	maxDeleteBatch     = 500 // maximum znodes per transaction
	maxDeletesInFlight = 6   // maximum transactions in flight
)

// deleteGracePeriod limits the wait for in-flight deletions after the context is cancelled.
const deleteGracePeriod = time.Second

// deleteTarget is a znode to delete.
type deleteTarget struct {
	path    string
	version int32
	czxid   int64 // if not 0, delete the znode only if it still has this czxid
	listErr error // why its children could not be read
}

// bulkDeleter deletes many znodes with pipelined transactions. Servers apply the requests of a connection in
// order, so a parent's deletion can be sent before its children's deletions are acknowledged.
type bulkDeleter struct {
	c          *Conn
	opts       RemoveOptions
	requestCtx context.Context // outlives the caller's context, so that in-flight deletions are counted
	cancel     context.CancelFunc
	began      time.Time
	observer   *deletion.Observer // nil unless the caller is a zooctl command

	removed         int
	undeleted       Failures // znodes that still exist, with the reasons
	nextBatch       []deleteTarget
	nextBatchBytes  int // encoded size of nextBatch
	maxRequestBytes int // maximum size of a request
	pendingBatches  []deleteBatch
	lostConnections int // lost connections since a znode was last deleted
}

// deleteBatch is a delete transaction that is waiting for its reply.
type deleteBatch struct {
	targets []deleteTarget
	ops     []wire.MultiOp
	call    *call
}

func (c *Conn) newBulkDeleter(ctx context.Context, opts RemoveOptions) *bulkDeleter {
	d := &bulkDeleter{c: c, opts: opts, began: time.Now(), maxRequestBytes: c.batchBytes()}
	d.observer, _ = opts.Progress.(*deletion.Observer)
	d.requestCtx, d.cancel = withGracePeriod(ctx, deleteGracePeriod)
	return d
}

func (d *bulkDeleter) close() { d.cancel() }

// deleteAll deletes znodes in the given order and records the results in d.removed and d.undeleted. It checks
// ctx between transactions.
func (d *bulkDeleter) deleteAll(ctx context.Context, targets iter.Seq2[deleteTarget, error]) error {
	if d.c.cfg.ReadOnly && dryrun.From(ctx) == nil {
		return wrapError("rm", "", ErrReadOnly)
	}

	d.undeleted = nil
	err := d.sendAll(ctx, targets)
	for err == nil && len(d.pendingBatches) > 0 {
		err = d.receive(ctx)
	}

	stopped, stop := context.WithCancel(ctx)
	stop() // after a failure, in-flight transactions are counted but not retried
	for len(d.pendingBatches) > 0 {
		if failed := d.receive(stopped); errors.Is(failed, ErrOutcomeUnknown) {
			err = failed
		}
	}
	if err != nil && ctx.Err() != nil && !errors.Is(err, ErrOutcomeUnknown) {
		return context.Cause(ctx)
	}
	return err
}

func (d *bulkDeleter) sendAll(ctx context.Context, targets iter.Seq2[deleteTarget, error]) error {
	d.nextBatch, d.nextBatchBytes = nil, 0
	for v, err := range targets {
		if err != nil {
			return err
		}

		const overhead = 20 // bytes of a deletion, besides the path
		if size := len(v.path) + overhead; len(d.nextBatch) == d.batchSize() || d.nextBatchBytes+size > d.maxRequestBytes {
			if err := d.send(ctx); err != nil {
				return err
			}
		}
		d.nextBatch, d.nextBatchBytes = append(d.nextBatch, v), d.nextBatchBytes+len(v.path)+overhead
	}
	return d.send(ctx)
}

// batchSize returns how many znodes to delete in a transaction.
func (d *bulkDeleter) batchSize() int {
	if d.opts.Rate > 0 {
		return min(maxDeleteBatch, max(1, d.opts.Rate/10)) // ten transactions per second are smooth enough
	}
	return maxDeleteBatch
}

// send sends the next transaction.
func (d *bulkDeleter) send(ctx context.Context) error {
	targets := d.nextBatch
	d.nextBatch, d.nextBatchBytes = nil, 0
	if len(targets) == 0 {
		return nil
	}

	if err := d.waitForRate(ctx, len(targets)); err != nil {
		return err
	}
	for len(d.pendingBatches) >= maxDeletesInFlight {
		if err := d.receive(ctx); err != nil {
			return err
		}
	}

	t := deleteBatch{targets: targets, ops: make([]wire.MultiOp, len(targets))}
	for i, v := range targets {
		t.ops[i] = DeleteOp(v.path, v.version)
	}

	s, err := d.c.awaitTransport(d.requestCtx)
	if err != nil {
		return wrapError("rm", targets[0].path, err)
	}

	// Wait for the batches that were sent before a reconnect, because children must still be deleted before their
	// parents.
	for len(d.pendingBatches) > 0 && d.pendingBatches[0].call.transport != s {
		if err := d.receive(ctx); err != nil {
			return err
		}
	}

	t.call = &s.send(d.requestCtx, request{op: wire.OpMulti, body: &wire.MultiRequest{Ops: d.c.withChroot(t.ops)}})[0]
	d.pendingBatches = append(d.pendingBatches, t)
	return nil
}

// waitForRate sleeps until the rate limit allows n more deletions.
func (d *bulkDeleter) waitForRate(ctx context.Context, n int) error {
	if d.opts.Rate > 0 {
		due := time.Duration(float64(d.removed+d.inFlight()+n) / float64(d.opts.Rate) * float64(time.Second))
		await.Sleep(ctx, due-time.Since(d.began))
	}
	return context.Cause(ctx)
}

func (d *bulkDeleter) inFlight() int {
	n := 0
	for _, t := range d.pendingBatches {
		n += len(t.targets)
	}
	return n
}

// receive waits for the reply to the oldest transaction. If the transaction failed, receive deletes its
// znodes individually. If the outcome is unknown, it first checks which of them still exist.
func (d *bulkDeleter) receive(ctx context.Context) error {
	t := d.pendingBatches[0]
	d.pendingBatches = d.pendingBatches[1:]
	reply, err := t.call.receive(d.requestCtx)
	switch {
	case err == nil:
		err = d.c.multiError(t.ops, reply)
	case isRetryable(err) && await.Sleep(ctx, await.Jitter(RetryPause)):
		_, err = d.c.Multi(d.requestCtx, t.ops)
	}

	switch {
	case err == nil:
		d.countRemoved(t.targets...)
		return nil
	case errors.Is(err, ErrOutcomeUnknown):
		remaining, err := d.stillExisting(t.targets)
		if err != nil {
			return err
		}
		return d.deleteSingly(ctx, remaining)
	case d.c.Err() != nil, errors.Is(err, ErrFenced), Transient(err):
		return wrapError("rm", t.targets[0].path, err)
	}
	return d.deleteSingly(ctx, t.targets) // a single znode can fail the whole transaction
}

func (d *bulkDeleter) countRemoved(targets ...deleteTarget) {
	d.lostConnections = 0
	d.removed += len(targets)

	if d.observer != nil {
		for _, v := range targets {
			d.observer.OnDeleted(v.path)
		}
	}
	if d.opts.Progress != nil {
		d.opts.Progress.Set(d.removed)
	}
}

// stillExisting returns the znodes that still exist after the connection was lost during their deletion.
func (d *bulkDeleter) stillExisting(targets []deleteTarget) ([]deleteTarget, error) {
	d.lostConnections++
	if d.lostConnections > maxRemoveAttempts {
		return nil, wrapError("rm", targets[0].path, ErrOutcomeUnknown)
	}

	// The request may have exceeded the servers' jute.maxbuffer, so send smaller ones from now on.
	d.maxRequestBytes = max(d.maxRequestBytes/2, 1<<10)

	paths := make([]string, len(targets))
	for i, v := range targets {
		paths[i] = v.path
	}

	// Wait until the server has applied any deletion that is still pending.
	err := d.c.Sync(d.requestCtx, "/")
	var found []Found
	if err == nil {
		found, err = d.c.ReadAll(d.requestCtx, paths, Want{Stat: true})
	}
	if err != nil {
		return nil, wrapError("rm", paths[0], ErrOutcomeUnknown)
	}

	var remaining, gone []deleteTarget
	for i, f := range found {
		switch v := targets[i]; {
		case errors.Is(f.Err, ErrNoNode):
			gone = append(gone, v)
		case v.czxid != 0 && f.Err == nil && f.Stat.Czxid != v.czxid:
			d.recordFailure(v, ErrBadVersion) // another client has recreated the znode
		default:
			remaining = append(remaining, v)
		}
	}

	if len(gone) > 0 {
		d.countRemoved(gone...)
	}

	return remaining, nil
}

// deleteSingly deletes znodes with one pipelined request each.
func (d *bulkDeleter) deleteSingly(ctx context.Context, targets []deleteTarget) error {
	var retries retryBudget
	for len(targets) > 0 {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}

		remaining, err := d.deleteEachOnce(targets)
		if len(remaining) < len(targets) {
			retries = retryBudget{}
		}
		if errors.Is(err, ErrOutcomeUnknown) {
			remaining, err = d.stillExisting(remaining)
		}

		if err := retries.wait(ctx, d.c, err); err != nil {
			return wrapError("rm", targets[0].path, err)
		}
		targets = remaining
	}
	return nil
}

// deleteEachOnce sends one delete request per znode. It returns the znodes to retry, and the reason.
func (d *bulkDeleter) deleteEachOnce(targets []deleteTarget) (remaining []deleteTarget, reason error) {
	s, err := d.c.awaitTransport(d.requestCtx)
	if err != nil {
		return targets, err
	}

	requests := make([]request, len(targets))
	for i, v := range targets {
		body := &wire.DeleteRequest{Path: addChroot(d.c.cfg.Chroot, v.path), Version: v.version}
		requests[i] = request{op: wire.OpDelete, path: v.path, body: body}
	}

	var failed error
	calls := s.send(d.requestCtx, requests...)
	for i, v := range targets {
		_, err := calls[i].receive(d.requestCtx)
		// The only child may be a placeholder. A recursive delete lists placeholders itself.
		if errors.Is(err, ErrNotEmpty) && len(remaining) == 0 && !d.opts.Recursive {
			err = d.c.deleteWithPlaceholder(d.requestCtx, v.path, v.version)
		}

		switch {
		case errors.Is(err, ErrOutcomeUnknown):
			remaining, reason = append(remaining, v), err
		// If the znode is not empty, a child may still be waiting for its retry.
		case isRetryable(err), len(remaining) > 0 && errors.Is(err, ErrNotEmpty):
			remaining, reason = append(remaining, v), cmp.Or(reason, err)
		default:
			failed = cmp.Or(failed, d.recordOutcome(v, err))
		}
	}

	return remaining, cmp.Or(failed, reason)
}

// recordOutcome records the outcome of one deletion. It returns an error only if the failure is not specific
// to this znode.
func (d *bulkDeleter) recordOutcome(v deleteTarget, err error) error {
	switch {
	case err == nil:
		d.countRemoved(v)
	case errors.Is(err, ErrNoNode):
	case errors.Is(err, ErrBadArguments): // a znode that the servers protect
	case errors.Is(err, ErrNotEmpty) && v.listErr != nil:
		d.recordFailure(v, v.listErr)
	case errors.Is(err, ErrNotEmpty), errors.Is(err, ErrNoAuth), errors.Is(err, ErrBadVersion):
		d.recordFailure(v, err)
	default:
		return wrapError("rm", v.path, err)
	}
	return nil
}

func (d *bulkDeleter) recordFailure(v deleteTarget, err error) {
	d.undeleted = append(d.undeleted, &Error{"rm", v.path, err})
}
