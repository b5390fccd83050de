package ops

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// FreshChildren is Sync followed by Children in one round trip: a server answers in order.
func (c *Conn) FreshChildren(ctx context.Context, path string) ([]string, error) {
	if err := CheckPath(path); err != nil {
		return nil, fail("ls", path, err)
	}
	for {
		s, err := c.await(ctx)
		if err != nil {
			return nil, fail("ls", path, err)
		}
		sync, err := c.send(s, wire.OpSync, &wire.PathRequest{Path: under(c.cfg.Chroot, path)})
		if err != nil {
			continue
		}
		lists := c.sendReads(s, wire.OpGetChildren2, []string{path})
		began := time.Now()
		_, _, err = c.receive(ctx, sync)
		c.trace(wire.OpSync, path, began, err)
		body, listErr := c.receiveRead(ctx, lists[0], wire.OpGetChildren2, path)
		if err == nil {
			err = listErr
		}
		if errors.Is(err, errCut) || errors.Is(err, errUnsent) {
			continue
		}
		if err != nil {
			return nil, fail("ls", path, err)
		}
		names, err := decodeList(body)
		return names, fail("ls", path, err)
	}
}

// MultiThenChildren is Multi followed by the children of some znodes, in one round trip. A transaction with a
// single create2 is sent as that. Children that could not be read are nil.
func (c *Conn) MultiThenChildren(ctx context.Context, ops []wire.MultiOp, paths ...string) ([]wire.MultiResult, [][]string, error) {
	results, lists, err := c.multiThen(ctx, ops, wire.OpGetChildren2, paths)
	children := make([][]string, len(paths))
	for i, body := range lists {
		if body != nil {
			children[i], _ = decodeList(body) // nil on failure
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
	d := wire.NewDecoder(bodies[0])
	var r wire.GetDataResponse
	if r.Decode(&d); d.Err() != nil {
		return results, nil, Stat{}, fail("get", path, d.Err())
	}
	return results, r.Data, statOf(&r.Stat), nil
}

// multiThen applies a transaction and then reads znodes. A server answers in order, so the reads see the
// transaction. What could not be read is nil.
func (c *Conn) multiThen(ctx context.Context, ops []wire.MultiOp, read wire.Op, paths []string) ([]wire.MultiResult, [][]byte, error) {
	if c.cfg.ReadOnly {
		return nil, nil, fail("multi", "", ErrReadOnly)
	}
	req, op, path := c.multiRequest(ops), wire.OpMulti, ""
	var body wire.Record = req
	if len(ops) == 1 && ops[0].Op == wire.OpCreate2 {
		op, path, body = wire.OpCreate2, ops[0].Create.Path, &req.Ops[0].Create
	}
	w, err := c.fence(ctx, op, body)
	if err != nil {
		return nil, nil, fail(op.String(), path, err)
	}
	for {
		s, err := c.await(ctx)
		if err != nil {
			return nil, nil, fail(op.String(), path, err)
		}
		began := time.Now()
		k, err := c.send(s, w.op, w.body)
		if errors.Is(err, errUnsent) {
			continue
		}
		if err != nil {
			return nil, nil, fail(op.String(), path, err)
		}
		reads := c.sendReads(s, read, paths)
		reply, _, err := c.receive(ctx, k)
		if err == nil {
			reply, err = w.answer(reply)
		} else if errors.Is(err, errCut) || ctx.Err() != nil && errors.Is(err, ctx.Err()) {
			err = ErrOutcomeUnknown
		}
		c.trace(op, path, began, err)
		found := make([][]byte, len(paths))
		for i, p := range paths {
			found[i], _ = c.receiveRead(ctx, reads[i], read, p) // nil on failure
		}
		if err != nil {
			return nil, nil, fail(op.String(), path, err)
		}
		results, err := c.decodeResults(op, reply, ops)
		return results, found, err
	}
}

func (c *Conn) decodeResults(op wire.Op, reply []byte, ops []wire.MultiOp) ([]wire.MultiResult, error) {
	d := wire.NewDecoder(reply)
	var r wire.MultiResponse
	if op == wire.OpCreate2 {
		var one wire.MultiResult
		made := wire.CreateResponse{Stat: &one.Stat}
		made.Decode(&d)
		one.Op, one.Path = op, made.Path
		r.Results = []wire.MultiResult{one}
	} else {
		r.Decode(&d)
	}
	if d.Err() != nil {
		return nil, fail(op.String(), "", d.Err())
	}
	return c.results(ops, r.Results)
}

// sendReads sends a read for each znode. A request that was not sent is nil.
func (c *Conn) sendReads(s *zkTransport, op wire.Op, paths []string) []*call {
	calls := make([]*call, len(paths))
	for i, p := range paths {
		calls[i], _ = c.send(s, op, &wire.PathWatchRequest{Path: under(c.cfg.Chroot, p)})
	}
	return calls
}

func (c *Conn) receiveRead(ctx context.Context, k *call, op wire.Op, path string) ([]byte, error) {
	if k == nil {
		return nil, errUnsent
	}
	began := time.Now()
	body, _, err := c.receive(ctx, k)
	c.trace(op, path, began, err)
	return body, err
}

func decodeList(body []byte) ([]string, error) {
	d := wire.NewDecoder(body)
	var r childrenAndStat
	r.Decode(&d)
	return r.names, d.Err()
}
