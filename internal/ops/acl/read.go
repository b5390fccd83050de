// Package acl reads, edits and explains the access control lists of many znodes. See [Read], [Change] and
// [Explain].
package acl

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// List is the ACL of a znode.
type List struct {
	Path    string
	Version int32
	Entries []wire.ACL
}

// batchSize is how many ACLs are read together.
const batchSize = 1000

// Read returns the ACLs of the znodes at roots and, if recursive is set, of their descendants. It adds
// unreadable znodes to failures, and skips descendants that are deleted meanwhile.
func Read(ctx context.Context, conn *ops.Conn, roots []string, recursive bool, failures *ops.Failures) ([]List, error) {
	paths := roots
	if recursive {
		paths = nil
		for v, err := range find.Subtrees(ctx, conn, roots, ops.ScanOptions{}, failures) {
			if err != nil {
				return nil, err
			}
			paths = append(paths, v.Path)
		}
	}

	var all []List
	for batch := range slices.Chunk(paths, batchSize) {
		found, err := conn.ACLs(ctx, batch)
		if err != nil {
			return nil, err
		}
		for i, f := range found {
			switch {
			case f.Err == nil:
				all = append(all, List{batch[i], f.Stat.Aversion, f.ACL})
			case !errors.Is(f.Err, ops.ErrNoNode) || slices.Contains(roots, batch[i]):
				*failures = append(*failures, &ops.Error{Op: "acl get", Path: batch[i], Err: f.Err})
			}
		}
	}

	return all, nil
}
