// Package txn provides shorthand for the transaction operations that queues and pools use to move items.
// These transactions are conditional on the existence of znodes, not on their versions.
package txn

import (
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// Create creates a persistent znode.
func Create(path string, data []byte) wire.MultiOp {
	return ops.CreateOp(path, data, ops.CreateOptions{})
}

// Ephemeral creates an ephemeral znode.
func Ephemeral(path string, data []byte) wire.MultiOp {
	return ops.CreateOp(path, data, ops.CreateOptions{Ephemeral: true})
}

// Sequential creates a persistent znode with a sequence number after prefix.
func Sequential(prefix string, data []byte) wire.MultiOp {
	return ops.CreateOp(prefix, data, ops.CreateOptions{Sequential: true})
}

// Delete deletes a znode.
func Delete(path string) wire.MultiOp { return ops.DeleteOp(path, ops.Any) }

// Exists fails unless a znode exists.
func Exists(path string) wire.MultiOp { return ops.CheckOp(path, ops.Any) }

// Absent fails if a znode exists.
func Absent(path string) []wire.MultiOp { return []wire.MultiOp{Create(path, nil), Delete(path)} }
