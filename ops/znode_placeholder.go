package ops

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops/wire"
)

// hideKeepers takes the keeper of each znode out of its children and their number. Where the children were not
// listed, it asks for the keeper.
func (r reader) hideKeepers(ctx context.Context, all []*Visit) error {
	var parents, keepers []*Visit
	for _, v := range all {
		if i := slices.Index(v.Children, recipelayout.Keeper); i >= 0 {
			v.Children = slices.Delete(v.Children, i, i+1)
			if v.hasStat() { // it may be older than the list
				v.Stat.NumChildren = int32(len(v.Children))
			}
		} else if len(v.Children) == 0 && v.Stat.NumChildren > 0 {
			parents, keepers = append(parents, v), append(keepers, &Visit{Path: Join(v.Path, recipelayout.Keeper)})
		}
	}
	if err := r.readEach(ctx, keepers, wire.OpExists); err != nil {
		return err
	}
	for i, k := range keepers {
		if parent := &parents[i].Stat; k.Err == nil && k.Stat.Czxid <= parent.Pzxid { // a newer one is not counted yet
			parent.NumChildren--
		}
	}
	return nil
}

// MultiWithKeepers is [Conn.Multi], except that the deletion of a znode whose only child is its keeper deletes that,
// too, in the same transaction. See [ScanOptions] for keepers. Results and refusals have the indexes of txn.
func (c *Conn) MultiWithKeepers(ctx context.Context, txn []Op) ([]wire.MultiResult, error) {
	sent, added := txn, make([]bool, len(txn))
	for {
		results, err := c.Multi(ctx, sent)
		refused, isRefused := errors.AsType[*RefusedError](err)
		if !isRefused {
			return withoutAdded(results, added), err
		}
		at := refused.Index
		if sent[at].Op == wire.OpDelete && errors.Is(err, ErrNotEmpty) && !added[at] && (at == 0 || !added[at-1]) {
			keeper := DeleteOp(Join(sent[at].Path, recipelayout.Keeper), Any)
			sent, added = slices.Insert(slices.Clone(sent), at, keeper), slices.Insert(added, at, true)
			continue
		}
		refused.Index = len(withoutAdded(sent[:at], added))
		if added[at] { // there is no keeper, or it cannot go
			refused.Err = ErrNotEmpty
			err = &Error{wire.OpDelete.String(), sent[at+1].Path, refused}
		}
		return nil, err
	}
}

func withoutAdded[T any](all []T, added []bool) []T {
	var own []T
	for i, v := range all {
		if i >= len(added) || !added[i] {
			own = append(own, v)
		}
	}
	return own
}

// deleteWithKeeper deletes a znode that the servers have refused as not empty, if only its keeper is left.
func (c *Conn) deleteWithKeeper(ctx context.Context, path string, version int32) error {
	_, err := c.MultiWithKeepers(ctx, []Op{DeleteOp(path, version)})
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused.Err
	}
	if bad, ok := errors.AsType[*Error](err); ok {
		return bad.Err
	}
	return err
}
