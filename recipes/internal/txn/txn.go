// Package txn provides shorthand for the transaction operations that queues and pools use to move items.
// These transactions are conditional on the existence of znodes, not on their versions.
package txn

import (
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// Create returns an operation that creates a persistent znode.
func Create(path string, data []byte) wire.MultiOp {
	return ops.CreateOp(path, data, ops.CreateOptions{})
}

// CreateEphemeral returns an operation that creates an ephemeral znode.
func CreateEphemeral(path string, data []byte) wire.MultiOp {
	return ops.CreateOp(path, data, ops.CreateOptions{Ephemeral: true})
}

// CreateSequential returns an operation that creates a persistent znode whose path is prefix plus a sequence
// number.
func CreateSequential(prefix string, data []byte) wire.MultiOp {
	return ops.CreateOp(prefix, data, ops.CreateOptions{Sequential: true})
}

// Delete returns an operation that deletes a znode regardless of its version.
func Delete(path string) wire.MultiOp { return ops.DeleteOp(path, ops.Any) }

// CheckExists returns an operation that fails the transaction unless the znode exists.
func CheckExists(path string) wire.MultiOp { return ops.CheckOp(path, ops.Any) }

// CheckAbsent returns operations that fail the transaction if the znode exists. ZooKeeper has no such check,
// so they create the znode and delete it again.
func CheckAbsent(path string) []wire.MultiOp { return []wire.MultiOp{Create(path, nil), Delete(path)} }
