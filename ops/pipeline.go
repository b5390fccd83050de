package ops

import (
	"cmp"
	"context"

	"github.com/zooctl/zooctl/ops/wire"
)

// FreshChildren is Sync followed by Children in one round trip: a server answers in order.
//
// Deprecated: plumbing of zooctl. Use [Conn.Sync] and [Conn.Children].
func (c *Conn) FreshChildren(ctx context.Context, path string) ([]string, error) {
	if err := CheckPath(path); err != nil {
		return nil, wrapError("ls", path, err)
	}
	sync := request{op: wire.OpSync, path: path, body: &wire.PathRequest{Path: addChroot(c.cfg.Chroot, path)}}
	var list childrenAndStat
	err := c.repeat(ctx, func(s *zkTransport) error {
		calls := s.send(ctx, sync, c.readRequest(wire.OpGetChildren2, path, false))
		_, syncErr := calls[0].receive(ctx)
		body, listErr := calls[1].receive(ctx)
		if err := cmp.Or(syncErr, listErr); err != nil {
			return err
		}
		return decode(body, &list)
	})
	return list.names, wrapError("ls", path, err)
}

// MultiThenChildren is Multi followed by the children of some znodes, in one round trip. A transaction with a
// single create2 is sent as that. Children that could not be read are nil.
//
// Deprecated: plumbing of zooctl. Use [Conn.Multi].
func (c *Conn) MultiThenChildren(ctx context.Context, ops []wire.MultiOp, paths ...string) ([]wire.MultiResult, [][]string, error) {
	results, lists, err := c.multiThen(ctx, ops, wire.OpGetChildren2, paths)
	children := make([][]string, len(paths))
	for i, body := range lists {
		var list childrenAndStat
		if decode(body, &list) == nil {
			children[i] = list.names
		}
	}
	return results, children, err
}

// MultiThenGet is Multi followed by the data of a znode, in one round trip. The Stat is zero if the znode
// could not be read.
//
// Deprecated: plumbing of zooctl. Use [Conn.Multi].
func (c *Conn) MultiThenGet(ctx context.Context, ops []wire.MultiOp, path string) ([]wire.MultiResult, []byte, Stat, error) {
	results, bodies, err := c.multiThen(ctx, ops, wire.OpGetData, []string{path})
	if err != nil || bodies[0] == nil {
		return results, nil, Stat{}, err
	}
	var r wire.GetDataResponse
	if err := decode(bodies[0], &r); err != nil {
		return results, nil, Stat{}, wrapError("get", path, err)
	}
	return results, r.Data, statOf(&r.Stat), nil
}

// multiThen applies a transaction and then reads znodes. A server answers in order, so the reads see the
// transaction. The reply to a read that has failed is nil.
func (c *Conn) multiThen(ctx context.Context, ops []wire.MultiOp, read wire.Op, paths []string) ([]wire.MultiResult, [][]byte, error) {
	if err := checkOps(ops); err != nil {
		return nil, nil, err
	}
	s := submission{txn: c.withChroot(ops)}
	name := wire.OpMulti
	if len(ops) == 1 && ops[0].Op == wire.OpCreate2 {
		name = wire.OpCreate2
		s.plainCreateOp = normalized(ops[0]).Create.Path
	}
	for _, p := range paths {
		if err := CheckPath(p); err != nil {
			return nil, nil, wrapError(read.String(), p, err)
		}
		s.reads = append(s.reads, c.readRequest(read, p, false))
	}
	if err := c.submit(ctx, &s); err != nil {
		return nil, nil, wrapError(name.String(), s.plainCreateOp, err)
	}
	found := make([][]byte, len(paths))
	for i := range found {
		found[i] = s.replies[i].body
	}
	results, err := c.multiResults(ops, s.results)
	return results, found, err
}
