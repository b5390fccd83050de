package queue

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Letter is a dead letter: an item that failed permanently and was moved out of the queue.
type Letter struct {
	Name   string    `json:"-"`              // name of the letter's znode
	Entry  string    `json:"entry"`          // original name of the item's znode
	Reason string    `json:"reason"`         // why the item failed
	Tries  int       `json:"tries"`          // number of attempts
	At     time.Time `json:"at"`             // when the item became a dead letter
	Line   bool      `json:"line,omitempty"` // the item is a line of text; see PushOptions.Lines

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
		if err := q.checkLayout(ctx, len(names)); err != nil {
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
	return slices.DeleteFunc(letters, func(l Letter) bool { return l.Name == "" }), err
}

// Revive puts the item of a dead letter back into the queue, as if it had just been pushed.
func (q *Queue) Revive(ctx context.Context, l Letter) error {
	if l.err != nil {
		return &ops.Error{Op: "queue", Path: q.path, Err: l.err}
	}
	path := q.metaPath(recipelayout.QueueDead, l.Name)
	move := []wire.MultiOp{txn.Delete(path), txn.CreateSequential(q.entryPath(q.layout.requeuePrefix(l.Entry)), l.encodedItem)}
	return q.createEntries(ctx, move, l.Line, func(all []wire.MultiOp) ([]wire.MultiResult, error) {
		return q.writeWithResults(ctx, all, q.appliedIfDeleted(ctx, path))
	})
}

// Forget deletes a dead letter.
func (q *Queue) Forget(ctx context.Context, l Letter) error {
	path := q.metaPath(recipelayout.QueueDead, l.Name)
	return q.write(ctx, []wire.MultiOp{txn.Delete(path)}, q.appliedIfDeleted(ctx, path))
}

// appliedIfDeleted returns a callback for Queue.write, for a transaction that deletes path. The callback
// reports the transaction as applied if path no longer exists.
func (q *Queue) appliedIfDeleted(ctx context.Context, path string) func() (bool, error) {
	return func() (bool, error) {
		_, ok, err := q.conn.Exists(ctx, path)
		return !ok, err
	}
}
