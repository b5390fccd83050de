package ops

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// hidePlaceholders removes placeholders from each znode's child list and child count. A placeholder is a
// child that zooctl creates only to stop the servers from deleting an empty container znode. If a znode's
// children were not listed, hidePlaceholders asks the server whether it has a placeholder.
func (r bulkReader) hidePlaceholders(ctx context.Context, all []*Visit) error {
	var parents, placeholders []*Visit
	for _, v := range all {
		if i := slices.Index(v.Children, recipelayout.Placeholder); i >= 0 {
			v.Children = slices.Delete(v.Children, i, i+1)
			if v.hasStat() { // the Stat may be older than the list
				v.Stat.NumChildren = int32(len(v.Children))
			}
		} else if len(v.Children) == 0 && v.Stat.NumChildren > 0 {
			parents, placeholders = append(parents, v), append(placeholders, &Visit{Path: Join(v.Path, recipelayout.Placeholder)})
		}
	}

	if err := r.readEach(ctx, placeholders, wire.OpExists); err != nil {
		return err
	}
	for i, k := range placeholders {
		// A placeholder that is newer than the parent's Stat is not included in its child count.
		if parent := &parents[i].Stat; k.Err == nil && k.Stat.Czxid <= parent.Pzxid {
			parent.NumChildren--
		}
	}
	return nil
}

// MultiWithPlaceholders is like [Conn.Multi], but can delete a znode whose only child is a placeholder (see
// [ScanOptions.HidePlaceholders]). The placeholder is deleted in the same transaction. Indexes in
// results and errors refer to txn.
func (c *Conn) MultiWithPlaceholders(ctx context.Context, txn []Op) ([]OpResult, error) {
	sent, added := txn, make([]bool, len(txn))
	for {
		results, err := c.Multi(ctx, sent)
		refused, isRefused := errors.AsType[*RefusedError](err)
		if !isRefused {
			return withoutPlaceholderOps(results, added), err
		}

		at := refused.Index
		if sent[at].Op == wire.OpDelete && errors.Is(err, ErrNotEmpty) && !added[at] && (at == 0 || !added[at-1]) {
			deletion := DeleteOp(Join(sent[at].Path, recipelayout.Placeholder), Any)
			sent, added = slices.Insert(slices.Clone(sent), at, deletion), slices.Insert(added, at, true)
			continue
		}

		refused.Index = len(withoutPlaceholderOps(sent[:at], added))
		if added[at] { // the placeholder does not exist or cannot be deleted
			refused.Err = ErrNotEmpty
			err = &Error{wire.OpDelete.String(), sent[at+1].Path, refused}
		}
		return nil, err
	}
}

func withoutPlaceholderOps[T any](all []T, added []bool) []T {
	var own []T
	for i, v := range all {
		if i >= len(added) || !added[i] {
			own = append(own, v)
		}
	}
	return own
}

// deleteWithPlaceholder retries a delete that failed with ErrNotEmpty. It succeeds if the only child is a
// placeholder.
func (c *Conn) deleteWithPlaceholder(ctx context.Context, path string, version int32) error {
	_, err := c.MultiWithPlaceholders(ctx, []Op{DeleteOp(path, version)})
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused.Err
	}
	if bad, ok := errors.AsType[*Error](err); ok {
		return bad.Err
	}
	return err
}
