package ops

import (
	"cmp"
	"context"

	"github.com/zooctl/zooctl/ops/wire"
)

// FreshChildren is Sync followed by Children in one round trip: a server answers in order.
func (c *Conn) FreshChildren(ctx context.Context, path string) ([]string, error) {
	if err := CheckPath(path); err != nil {
		return nil, fail("ls", path, err)
	}
	sync := request{op: wire.OpSync, path: path, body: &wire.PathRequest{Path: under(c.cfg.Chroot, path)}}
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
	return list.names, fail("ls", path, err)
}

// MultiThenChildren is Multi followed by the children of some znodes, in one round trip. A transaction with a
// single create2 is sent as that. Children that could not be read are nil.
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
func (c *Conn) MultiThenGet(ctx context.Context, ops []wire.MultiOp, path string) ([]wire.MultiResult, []byte, Stat, error) {
	results, bodies, err := c.multiThen(ctx, ops, wire.OpGetData, []string{path})
	if err != nil || bodies[0] == nil {
		return results, nil, Stat{}, err
	}
	var r wire.GetDataResponse
	if err := decode(bodies[0], &r); err != nil {
		return results, nil, Stat{}, fail("get", path, err)
	}
	return results, r.Data, statOf(&r.Stat), nil
}

// multiThen applies a transaction and then reads znodes. A server answers in order, so the reads see the
// transaction. The reply to a read that has failed is nil.
func (c *Conn) multiThen(ctx context.Context, ops []wire.MultiOp, read wire.Op, paths []string) ([]wire.MultiResult, [][]byte, error) {
	if err := checkOps(ops); err != nil {
		return nil, nil, err
	}
	multi := c.multiRequest(ops)
	txn := request{op: wire.OpMulti, body: multi}
	if len(ops) == 1 && ops[0].Op == wire.OpCreate2 {
		txn = request{op: wire.OpCreate2, path: ops[0].Create.Path, body: &multi.Ops[0].Create}
	}
	requests := []request{txn}
	for _, p := range paths {
		requests = append(requests, c.readRequest(read, p, false))
	}
	var reply []byte
	found := make([][]byte, len(paths))
	err := c.repeat(ctx, func(s *zkTransport) (err error) {
		calls := s.send(ctx, requests...)
		reply, err = calls[0].receive(ctx)
		for i := range found {
			found[i], _ = calls[1+i].receive(ctx) // a failed read must not repeat the transaction
		}
		return err
	})
	if err != nil {
		return nil, nil, fail(txn.op.String(), txn.path, err)
	}
	results, err := c.decodeResults(txn.op, reply, ops)
	return results, found, err
}

// decodeResults decodes the reply to a transaction that was sent as op.
func (c *Conn) decodeResults(op wire.Op, reply []byte, ops []wire.MultiOp) ([]wire.MultiResult, error) {
	var r wire.MultiResponse
	var err error
	if op == wire.OpCreate2 {
		made := wire.CreateResponse{Stat: &wire.Stat{}}
		err = decode(reply, &made)
		r.Results = []wire.MultiResult{{Op: op, Path: made.Path, Stat: *made.Stat}}
	} else {
		err = decode(reply, &r)
	}
	if err != nil {
		return nil, fail(op.String(), "", err)
	}
	return c.results(ops, r.Results)
}
