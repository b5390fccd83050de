package queue

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// letterPrefix is the name of a dead letter's znode without its sequence number.
const letterPrefix = "letter-"

// Letter is a dead letter: an item that failed permanently and was moved out of the queue.
type Letter struct {
	Name   string    `json:"-"`              // name of the letter's znode
	Entry  string    `json:"entry"`          // original name of the item's znode
	Reason string    `json:"reason"`         // why the item failed
	Tries  int       `json:"tries"`          // number of attempts
	At     time.Time `json:"at"`             // when the item became a dead letter
	Line   bool      `json:"line,omitempty"` // the item is a line of text; see PushOptions.Lines

	// Worker is the name of the consumer that made the last attempt. It is empty if that consumer died or lost its
	// session, and in some stored letters.
	Worker string `json:"worker,omitempty"`

	encodedItem []byte // the data of the item's znode
	err         error  // why the letter cannot be read
}

// encodeLetter returns the data of a letter's znode: a line of JSON, followed by the data of the item's
// znode.
func encodeLetter(l Letter) ([]byte, error) {
	head, err := json.Marshal(l)
	return slices.Concat(head, []byte("\n"), l.encodedItem), err
}

func decodeLetter(name string, data []byte) Letter {
	head, raw, ok := bytes.Cut(data, []byte("\n"))
	l := Letter{}
	err := json.Unmarshal(head, &l)
	if !ok || err != nil || l.Entry == "" {
		return Letter{Name: name, encodedItem: data, err: newError(ErrBad, "the dead letter %s cannot be read: it was not written by zooctl, or was changed", name)}
	}
	l.Name, l.encodedItem = name, raw
	return l
}

// Err returns the error from decoding the dead letter, or nil.
func (l *Letter) Err() error { return l.err }

// Data returns the item stored in a dead letter, or the raw data if it cannot be decoded.
func (q *Queue) Data(l Letter) []byte {
	if items, err := q.layout.decodeItems(l.encodedItem); err == nil && len(items) == 1 && l.err == nil {
		return items[0]
	}
	return l.encodedItem
}

// Letters returns the dead letters with the given names. If names is empty, it returns all dead letters,
// oldest first. A letter that cannot be decoded is included, with a non-nil [Letter.Err].
func (q *Queue) Letters(ctx context.Context, names []string) ([]Letter, error) {
	all := len(names) == 0
	if all {
		var err error
		if names, err = q.children(ctx, q.metaPath(recipelayout.QueueDead)); err != nil {
			return nil, err
		}
		if err := q.checkReallyEmpty(ctx, len(names)); err != nil {
			return nil, err
		}
		slices.Sort(names)
	}

	letters := make([]Letter, len(names))
	err := forEachConcurrently(names, func(i int, name *string) error {
		var data []byte
		err := q.retryRead(ctx, func() (err error) {
			data, _, err = q.conn.Get(ctx, q.metaPath(recipelayout.QueueDead, *name))
			return err
		})
		if err == nil {
			letters[i] = decodeLetter(*name, data)
		}
		if all && errors.Is(err, ops.ErrNoNode) {
			return nil // deleted since it was listed
		}
		return err
	})

	letters = slices.DeleteFunc(letters, func(l Letter) bool { return l.Name == "" })

	// A pool keeps its dead tasks in the same place, in another format. A valid letter makes the check unnecessary.
	hasValidLetter := slices.ContainsFunc(letters, func(l Letter) bool { return l.err == nil })
	mayBePool := len(names) > 0 && !hasValidLetter && (err == nil || errors.Is(err, ops.ErrNoNode))
	if mayBePool {
		if err := q.rejectPool(ctx); err != nil {
			return nil, err
		}
	}
	return letters, err
}

// ReviveAll puts the items of dead letters back into the queue in order, as if they had just been pushed. It sends
// many letters per transaction, and continues after a failure unless ctx is done. It returns the number of revived
// letters and the joined errors.
func (q *Queue) ReviveAll(ctx context.Context, letters []Letter) (int, error) {
	return applyInBatches(ctx, letters, q.reviveBatchLength, q.revive)
}

// ForgetAll is like [Queue.ReviveAll], but deletes the letters.
func (q *Queue) ForgetAll(ctx context.Context, letters []Letter) (int, error) {
	return applyInBatches(ctx, letters, q.forgetBatchLength, q.forget)
}

// maxLettersPerBatch limits a transaction, and thus how many letters are repeated singly if it is refused.
const maxLettersPerBatch = 100

// applyInBatches calls apply for successive batches of letters, and returns how many letters it has changed.
// batchLength returns how many leading letters fit in one batch. apply must be atomic.
func applyInBatches(ctx context.Context, letters []Letter, batchLength func(context.Context, []Letter) int, apply func(context.Context, []Letter) error) (done int, _ error) {
	var failures []error
	singles := 0 // number of leading letters that are left from a failed batch
	for len(letters) > 0 {
		n := 1
		if singles > 0 {
			singles--
		} else {
			n = batchLength(ctx, letters[:min(len(letters), maxLettersPerBatch)])
		}

		// One letter can fail the whole transaction, so find out which. A batch that may have been applied is not
		// repeated.
		err := apply(ctx, letters[:n])
		if err != nil && n > 1 && !isOutcomeUnknown(err) {
			singles = n
			continue
		}

		letters = letters[n:]
		if err == nil {
			done += n
			continue
		}

		failures = append(failures, err)
		if ctx.Err() != nil {
			break
		}
	}
	return done, errors.Join(failures...)
}

// reviveBatchLength returns how many leading letters can be revived together. A transaction marks either all of its
// items as lines or none, and an unreadable letter fails on its own.
func (q *Queue) reviveBatchLength(ctx context.Context, letters []Letter) int {
	var moves [][]wire.MultiOp
	for _, l := range letters {
		if l.err != nil || l.Line != letters[0].Line {
			break
		}
		moves = append(moves, q.reviveOps(l))
	}
	return max(1, q.conn.BatchLength(ctx, moves))
}

// revive revives letters in one transaction. They must agree in Line.
func (q *Queue) revive(ctx context.Context, letters []Letter) error {
	var moves []wire.MultiOp
	for _, l := range letters {
		if l.err != nil {
			return &ops.Error{Op: "queue", Path: q.path, Err: l.err}
		}
		moves = append(moves, q.reviveOps(l)...)
	}

	return q.createEntries(ctx, moves, letters[0].Line, func(all []wire.MultiOp) ([]wire.MultiResult, error) {
		return q.writeWithResults(ctx, all, q.appliedIfLettersDeleted(ctx, letters))
	})
}

func (q *Queue) reviveOps(l Letter) []wire.MultiOp {
	return []wire.MultiOp{txn.Delete(q.letterPath(l)), txn.CreateSequential(q.entryPath(q.layout.requeuePrefix(l.Entry)), l.encodedItem)}
}

// forgetBatchLength returns how many leading letters can be deleted together.
func (q *Queue) forgetBatchLength(_ context.Context, letters []Letter) int {
	return len(q.conn.Batches(q.forgetOps(letters))[0])
}

// forget deletes letters in one transaction.
func (q *Queue) forget(ctx context.Context, letters []Letter) error {
	return q.write(ctx, q.forgetOps(letters), q.appliedIfLettersDeleted(ctx, letters))
}

func (q *Queue) forgetOps(letters []Letter) []wire.MultiOp {
	deletions := make([]wire.MultiOp, len(letters))
	for i, l := range letters {
		deletions[i] = txn.Delete(q.letterPath(l))
	}
	return deletions
}

func (q *Queue) letterPath(l Letter) string { return q.metaPath(recipelayout.QueueDead, l.Name) }

// appliedIfLettersDeleted is like appliedIfDeleted, for a transaction that deletes all of letters. One missing
// letter proves nothing, because another client may have deleted it.
func (q *Queue) appliedIfLettersDeleted(ctx context.Context, letters []Letter) func() (bool, error) {
	return func() (bool, error) {
		var remains atomic.Bool
		err := forEachConcurrently(letters, func(_ int, l *Letter) error {
			_, exists, err := q.conn.Exists(ctx, q.letterPath(*l))
			if exists {
				remains.Store(true)
			}
			return err
		})
		return !remains.Load(), err
	}
}

// appliedIfDeleted returns a callback for Queue.write, for a transaction that deletes path. The callback
// reports the transaction as applied if path no longer exists.
func (q *Queue) appliedIfDeleted(ctx context.Context, path string) func() (bool, error) {
	return func() (bool, error) {
		_, ok, err := q.conn.Exists(ctx, path)
		return !ok, err
	}
}
