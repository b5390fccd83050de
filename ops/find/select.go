// Package find selects znodes by pattern or by conditions, and measures subtrees.
//
// Its functions add a znode that may not be read to [ops.Failures], and continue with the others.
package find

import (
	"context"
	"errors"
	"iter"

	"github.com/zooctl/zooctl/ops"
)

// Matches replaces each pattern by the znodes that match it. A pattern that none matches stays, and is
// then reported as a znode that does not exist.
func Matches(ctx context.Context, conn *ops.Conn, patterns []string) (paths []string, failures ops.Failures, err error) {
	for _, pattern := range patterns {
		found, err := conn.Glob(ctx, pattern)
		if partial, ok := errors.AsType[ops.Failures](err); ok {
			failures = append(failures, partial...)
		} else if err != nil {
			return nil, nil, err
		}
		if len(found) == 0 {
			found = []string{pattern}
		}
		paths = append(paths, found...)
	}
	return paths, failures, nil
}

// Subtrees visits the znodes at roots and all below them. Those that cannot be read are added to
// failures, and the others are visited.
func Subtrees(ctx context.Context, conn *ops.Conn, roots []string, opts ops.ScanOptions, failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		for _, root := range roots {
			for v, err := range conn.Scan(ctx, root, opts) {
				if err != nil {
					if err = failures.Add(err); err != nil {
						yield(v, err)
						return
					}
					break
				}
				if v.Err != nil {
					*failures = append(*failures, &ops.Error{Op: "read", Path: v.Path, Err: v.Err})
				}
				if !yield(v, nil) {
					return
				}
			}
		}
	}
}
