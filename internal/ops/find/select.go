// Package find searches for znodes and measures subtrees. [Matches] expands globs, [Filter] selects znodes by
// conditions, and [Usages] adds up sizes.
//
// These functions record unreadable znodes in [ops.Failures] and continue with the rest.
package find

import (
	"context"
	"errors"
	"iter"

	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

// Matches expands glob patterns into znode paths. As in sh, a pattern without matches is returned unchanged,
// so that the caller later reports it as a missing znode.
func Matches(ctx context.Context, conn *ops.Conn, patterns []string) (paths []string, failures ops.Failures, err error) {
	for _, text := range patterns {
		found, err := conn.Glob(ctx, text)
		if partial, ok := errors.AsType[ops.Failures](err); ok {
			failures = append(failures, partial...)
		} else if err != nil {
			return nil, nil, err
		}
		if len(found) == 0 {
			found = []string{pattern.Plain(text)}
		}
		paths = append(paths, found...)
	}
	return paths, failures, nil
}

// Subtrees yields the znodes at and below roots. An unreadable znode is added to failures and yielded with
// its Err field set.
func Subtrees(ctx context.Context, conn *ops.Conn, roots []string, opts ops.ScanOptions, failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		for v, err := range conn.ScanAll(ctx, roots, opts) {
			if err != nil {
				if err := failures.Add(err); err != nil {
					yield(v, err)
					return
				}
				continue // the root is missing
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
