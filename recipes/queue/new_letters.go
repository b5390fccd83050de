package queue

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// stoppedCheckTimeout limits the search for dead letters in a worker that has been asked to stop.
const stoppedCheckTimeout = 2 * time.Second

// batch is the state of a worker with WorkOptions.UntilEmpty that outlasts its sessions. The other workers have a nil
// batch.
type batch struct {
	began atomic.Int64 // the zxid of the worker's first registration, or 0

	// hasLetter is what the worker last knew about new dead letters. It decides if they cannot be read.
	hasLetter atomic.Bool
}

// begin records the zxid of a registration, unless there has been an earlier one.
func (b *batch) begin(zxid int64) {
	if b != nil {
		b.began.CompareAndSwap(0, zxid)
	}
}

// noteLetter records that the worker is giving up on an item.
func (b *batch) noteLetter() {
	if b != nil {
		b.hasLetter.Store(true)
	}
}

// err returns ErrDeadLetter if the batch is known to have failed.
func (b *batch) err() error {
	if b != nil && b.hasLetter.Load() {
		return ErrDeadLetter
	}
	return nil
}

// inBatch returns a handle like q that belongs to a batch.
func (q *Queue) inBatch() *Queue {
	if q.batch != nil {
		return q
	}
	inBatch := *q
	inBatch.batch = new(batch)
	return &inBatch
}

// finishBatch returns the result of a worker that has ended with workErr. If the worker belongs to a batch and has
// not failed, finishBatch looks for dead letters that are newer than the worker.
func (q *Queue) finishBatch(ctx context.Context, stop <-chan struct{}, workErr error) error {
	if workErr != nil || q.batch == nil {
		return workErr
	}

	isStopped := await.IsClosed(stop)
	if isStopped {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, stoppedCheckTimeout)
		defer cancel()
	}

	found, err := q.hasLetterAfter(ctx, q.batch.began.Load())
	switch {
	case err == nil:
		q.batch.hasLetter.Store(found)
	case !isStopped && !errors.Is(err, ops.ErrNoAuth): // a worker is not required to have read permission
		return err
	}
	return q.batch.err()
}

// hasLetterAfter reports whether the queue has a dead letter that was created after zxid. It lists the letters only
// if they have changed since then.
func (q *Queue) hasLetterAfter(ctx context.Context, zxid int64) (bool, error) {
	stat := func(path string) (stat ops.Stat, exists bool, err error) {
		err = q.retryRead(ctx, func() (err error) {
			stat, exists, err = q.conn.Exists(ctx, path)
			return err
		})
		return stat, exists, err
	}

	dir := q.metaPath(recipelayout.QueueDead)
	parent, _, err := stat(dir)
	if err != nil || parent.NumChildren == 0 || parent.Pzxid <= zxid {
		return false, err
	}

	names, err := q.children(ctx, dir)
	if err != nil {
		return false, err
	}

	// The newest letter decides. A pool on the same path keeps its dead tasks here too, under other names.
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, letterPrefix) })
	slices.Sort(names)
	for _, name := range slices.Backward(names) {
		letter, exists, err := stat(ops.Join(dir, name))
		if exists || err != nil {
			return letter.Czxid > zxid, err
		}
	}
	return false, nil
}
