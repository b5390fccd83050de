package control

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// treeSnapshot holds the znodes that existed before a test, by path. It is needed to revert the test's
// writes, because the proxy sees which znodes a test overwrites, but not their previous values and ACLs.
type treeSnapshot map[string]ops.Visit

func (e *ensemble) takeSnapshot(ctx context.Context) (treeSnapshot, error) {
	b := treeSnapshot{}
	return b, e.withAdminConn(ctx, func(conn *ops.Conn) error {
		znodes, err := readTree(ctx, conn, ops.ScanOptions{Data: true, ACL: true})
		clear(b)
		for _, v := range znodes {
			b[v.Path] = v
		}
		return err
	})
}

// readTree returns all znodes, parents first.
func readTree(ctx context.Context, conn *ops.Conn, opts ops.ScanOptions) (znodes []ops.Visit, err error) {
	if err := conn.Sync(ctx, "/"); err != nil {
		return nil, err
	}
	for v, err := range conn.Scan(ctx, "/", opts) {
		if err := errors.Join(err, v.Err); err != nil {
			return nil, err
		}
		znodes = append(znodes, v)
	}
	return znodes, nil
}

// restore reverts the given writes and leaves all other data alone. It is idempotent.
//
// Deleted znodes are not recreated. On a reused ensemble they are leftovers of earlier tests, and a test may
// have deleted them so that they can be created again.
func (s treeSnapshot) restore(ctx context.Context, conn *ops.Conn, writes fixture.Writes) error {
	znodes, err := readTree(ctx, conn, ops.ScanOptions{Stat: true})
	if err != nil {
		return err
	}
	for _, v := range slices.Backward(znodes) {
		if err := s.restoreZnode(ctx, conn, &v, writes.ForPath(v.Path)); err != nil && !errors.Is(err, ops.ErrNoNode) {
			return err
		}
	}
	return nil
}

func (s treeSnapshot) restoreZnode(ctx context.Context, conn *ops.Conn, v *ops.Visit, w fixture.Write) error {
	old, existed := s[v.Path]
	if !existed {
		old.ACL = wire.WorldACL()
	}
	isNew := !existed || old.Stat.Czxid != v.Stat.Czxid
	resetValue, resetACL := w.WroteValue(&v.Stat), w.WroteACL(&v.Stat)

	if isNew && w.CreatedZnode(&v.Stat) {
		if err := conn.Delete(ctx, v.Path, ops.Any); !errors.Is(err, ops.ErrNotEmpty) {
			return err
		}
		// Other clients created children, so the znode stays. Reset the value and ACL that it was created with.
		resetValue = resetValue || v.Stat.Version == 0
		resetACL = resetACL || v.Stat.Aversion == 0
	}

	if resetValue {
		if _, err := conn.Set(ctx, v.Path, old.Data, ops.Any); err != nil {
			return err
		}
	}
	if resetACL {
		_, err := conn.SetACL(ctx, v.Path, old.ACL, ops.Any)
		return err
	}
	return nil
}
