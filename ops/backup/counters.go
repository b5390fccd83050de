package backup

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// Counters holds a znode's sequence counter and data version. Clients may rely on them, but a new znode
// starts both at 0. No request can set them, so a copy advances them one increment, or step, at a time. A
// zero field means that the counter need not be preserved.
type Counters struct {
	Sequence int64 `json:"sequence,omitempty" yaml:"sequence,omitempty"` // the number of the next sequential child
	Version  int64 `json:"version,omitempty" yaml:"version,omitempty"`
}

// CountersOf returns the counters that a copy of a znode must preserve. f must include the data, Stat and
// children. ClickHouse Keeper returns null data as empty, so pass nil for any empty value from that server.
func CountersOf(path string, f ops.Found) Counters {
	var c Counters
	childless := f.Stat.NumChildren == 0

	// An empty queue must also continue its numbering.
	if childless || slices.ContainsFunc(f.Children, sequence.HasSuffix) {
		c.Sequence = sequence.Next(f.Stat)
	}

	// Detect znodes whose version serves as a shared counter. Package recipes/counter increments the version
	// by writing null data, and other clients do so by writing empty data. An empty value could also be a
	// parent that a user has cleared, so it counts only for a childless znode.
	counter := f.Data == nil || (len(f.Data) == 0 && childless)
	// Package recipes/queue derives an item's attempt count from both counters. Each claim by a consumer
	// creates a child, and a claim that should not count as an attempt also increments the item's version.
	claimed := childless && c.Sequence > 0 && sequence.HasSuffix(path)
	if counter || claimed || isTableSchema(path, f.Data) {
		c.Version = int64(uint32(f.Stat.Version))
	}
	return c
}

// isTableSchema reports whether a znode holds the schema of a replicated ClickHouse table. ClickHouse numbers the
// schemas by that znode's version, and rejects ALTER TABLE if it is too low. The version of a replica's own copy of
// the schema has no meaning.
func isTableSchema(path string, data []byte) bool {
	if ops.Base(path) != "metadata" || !bytes.HasPrefix(data, []byte("metadata format version: ")) {
		return false
	}
	return ops.Base(ops.Parent(ops.Parent(path))) != "replicas"
}

func (c Counters) validate() error {
	if c.Sequence < 0 || c.Sequence > math.MaxInt32 || c.Version < 0 || c.Version > math.MaxUint32 {
		return errors.New("the sequence field or the version field is outside the range that ZooKeeper supports")
	}
	return nil
}

// minus returns the number of increments needed to get from have to c.
func (c Counters) minus(have Counters) Counters {
	return Counters{Sequence: max(c.Sequence-have.Sequence, 0), Version: max(c.Version-have.Version, 0)}
}

// cost returns the weighted number of steps in c. A version increment rewrites the data, so it costs one
// extra step per KiB.
func (c Counters) cost(dataBytes int) int64 { return c.Sequence + c.Version*int64(1+dataBytes>>10) }

// incrementOps returns the operations that perform the increments in c. The sequence counter is advanced by
// creating and deleting a child, which only watchers can see.
func (c Counters) incrementOps(path string, data []byte, version int32) []wire.MultiOp {
	var txn []wire.MultiOp
	for range c.Version {
		txn = append(txn, ops.SetOp(path, data, version))
		version = ops.Any
	}
	child := ops.Join(path, "zooctl-advance")
	for range c.Sequence {
		txn = append(txn, ops.CreateOp(child, nil, ops.CreateOptions{}), ops.DeleteOp(child, ops.Any))
	}
	return txn
}

// maxAdvanceTxnBytes limits the size of a transaction that advances counters. Servers keep their last 500
// transactions in memory.
const maxAdvanceTxnBytes = 32 << 10

// raiseCounters raises the counters of a znode to at least want. It rereads them before each transaction, so
// that it does not repeat increments after a lost reply or a concurrent write.
func raiseCounters(ctx context.Context, c *ops.Conn, path string, want Counters, report func(steps int64)) error {
	retryable := func(err error) bool { return ops.Unanswered(err) || errors.Is(err, ops.ErrBadVersion) }
	for done := false; !done; {
		repeated := false
		err := ops.Retry(ctx, retryable, func() error {
			if repeated { // a write whose reply was lost may still be in flight
				if err := c.Sync(ctx, path); err != nil {
					return err
				}
			}
			repeated = true

			steps, left, err := advanceOnce(ctx, c, path, want)
			if err == nil {
				done = steps == left
				report(steps.cost(0))
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// advanceOnce performs as many increments as fit into one transaction. It returns those increments and the
// total that was outstanding beforehand.
func advanceOnce(ctx context.Context, c *ops.Conn, path string, want Counters) (steps, left Counters, err error) {
	var data []byte
	var stat ops.Stat
	if want.Version > 0 {
		data, stat, err = c.Get(ctx, path)
	} else {
		stat, err = c.Stat(ctx, path)
	}
	if err != nil {
		return steps, left, err
	}

	left = want.minus(Counters{Sequence: sequence.Next(stat), Version: int64(uint32(stat.Version))})
	room := min(maxAdvanceTxnBytes, c.MaxBuffer()/2)
	opBytes := 50 + len(c.Absolute(path))
	if left.Version > 0 {
		steps.Version = min(left.Version, int64(max(room/(opBytes+len(data)), 1)))
	} else {
		steps.Sequence = min(left.Sequence, int64(max(room/(2*opBytes), 1)))
	}
	return steps, left, c.Commit(ctx, steps.incrementOps(path, data, stat.Version))
}
