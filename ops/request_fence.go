package ops

import (
	"context"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// Fence returns a context whose writes succeed only while the given lock znodes exist, along with any locks
// already in ctx. Every write with this context, on any Conn, is sent in a transaction that checks those
// znodes. If one has been deleted, the write fails with [ErrFenced] and changes nothing. So even a process
// that was suspended until its session expired cannot write after losing its lock.
//
// The paths are relative to the chroot of the Conn. The recipes ignore the fence when they give back their own
// locks, claims and memberships.
func Fence(ctx context.Context, nodes ...string) context.Context {
	locks := slices.Clip(fenceLocksOf(ctx))
	for _, node := range nodes {
		locks = append(locks, fenceLock{node: node})
	}
	return context.WithValue(ctx, session.FenceKey{}, locks)
}

// FenceAt is like [Fence] for a lock on the ensemble with the given servers. The node path includes any
// chroot.
//
// A transaction cannot span ensembles. Before each write to a different ensemble, held is called instead, and
// must report whether the lock is still held.
func FenceAt(ctx context.Context, servers []string, node string, held func(context.Context) (bool, error)) context.Context {
	return context.WithValue(ctx, session.FenceKey{}, append(slices.Clip(fenceLocksOf(ctx)), fenceLock{node, servers, held}))
}

// fenceLock is a lock that must be held for writes to succeed. servers and isHeld are set only by FenceAt.
type fenceLock struct {
	node    string
	servers []string
	isHeld  func(context.Context) (bool, error)
}

func fenceLocksOf(ctx context.Context) []fenceLock {
	locks, _ := ctx.Value(session.FenceKey{}).([]fenceLock)
	return locks
}

// fencePath returns the path of a lock on this ensemble, with the chroot. It returns "" for a lock that is held
// on another ensemble.
func (c *Conn) fencePath(ctx context.Context, l fenceLock) (string, error) {
	if l.isHeld == nil {
		return addChroot(c.cfg.Chroot, l.node), CheckPath(l.node)
	}
	if slices.ContainsFunc(l.servers, func(s string) bool { return slices.Contains(c.cfg.Servers, s) }) {
		return l.node, nil
	}

	// The addresses may be aliases for the same servers. Lock znode names are unique, so finding the znode
	// here proves that this is the same ensemble.
	if err := c.doAndDecode(ctx, "exists", wire.OpExists, l.node, &wire.PathWatchRequest{Path: l.node}, &wire.Stat{}); err == nil {
		return l.node, nil
	}

	held, err := l.isHeld(ctx)
	if err == nil && !held {
		err = fmt.Errorf("%w: %s is gone", ErrFenced, l.node)
	}
	return "", err
}

// wireRequest is a request in the form in which it is sent. A fenced write is wrapped in a multi that first
// checks the lock znodes.
type wireRequest struct {
	op            wire.Op
	body          wire.Record
	locks         []string // checked lock znodes, without the chroot
	wrapsSingleOp bool     // the caller's request is not a multi
}

// addFenceChecks wraps a write in checks for the locks in ctx. Other requests are unchanged.
func (c *Conn) addFenceChecks(ctx context.Context, r request) (wireRequest, error) {
	op, body := r.op, r.body
	w := wireRequest{op: op, body: body}
	if r.unfenced || len(fenceLocksOf(ctx)) == 0 || !isWriteOp(op) {
		return w, nil
	}
	switch op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL, wire.OpDelete, wire.OpSetData, wire.OpMulti:
	default:
		return w, fmt.Errorf("%w: a transaction cannot contain %v", ErrNoFence, op)
	}

	f := &fencedMulti{op: op, body: body}
	for _, l := range fenceLocksOf(ctx) {
		node, err := c.fencePath(ctx, l)
		if err != nil {
			return w, err
		}
		if node != "" {
			f.checks = append(f.checks, wire.CheckRequest{Path: node, Version: Any})
			w.locks = append(w.locks, stripChroot(c.cfg.Chroot, node))
		}
	}
	if len(w.locks) == 0 {
		return w, nil
	}

	w.op = wire.OpMulti
	w.body = f
	w.wrapsSingleOp = op != wire.OpMulti
	return w, nil
}

// unwrapReply strips the results of the lock checks from a reply. It returns [ErrFenced] if a lock znode is
// gone, or the write's own error if a single write failed.
func (w *wireRequest) unwrapReply(reply []byte) ([]byte, error) {
	if len(w.locks) == 0 {
		return reply, nil
	}

	d := wire.NewDecoder(reply)
	for _, n := range w.locks {
		switch code := decodeResultCode(&d); code {
		// The lock znode exists, or an earlier failure skipped the check.
		case wire.CodeOK, wire.CodeRuntimeInconsistency:
		case wire.CodeNoNode:
			return nil, fmt.Errorf("%w: %s is gone", ErrFenced, n)
		default:
			return nil, fmt.Errorf("cannot check the fencing znode %s: %w", n, codeError(code))
		}
	}

	if w.wrapsSingleOp {
		if code := decodeResultCode(&d); code != wire.CodeOK {
			return nil, codeError(code)
		}
	}
	return d.Rest(), d.Err()
}

// decodeResultCode reads the header of one multi result and returns its error code.
func decodeResultCode(d *wire.Decoder) wire.Code {
	op, _, _ := wire.Op(d.Int32()), d.Bool(), d.Int32()
	if op == wire.OpError {
		return wire.Code(d.Int32())
	}
	return wire.CodeOK
}

// fencedMulti is the body of a multi request that checks the lock znodes and then performs a write. The
// write's own encoding can be reused: a request is encoded the same way inside a multi, and if the write is
// itself a multi, its operations simply follow the checks.
type fencedMulti struct {
	checks []wire.CheckRequest
	op     wire.Op
	body   wire.Record
}

// Append encodes the record.
func (f *fencedMulti) Append(b []byte) []byte {
	for i := range f.checks {
		b = f.checks[i].Append(wire.AppendMultiHeader(b, wire.OpCheck, false, -1))
	}
	if f.op == wire.OpMulti {
		return f.body.Append(b)
	}
	return wire.AppendMultiHeader(f.body.Append(wire.AppendMultiHeader(b, f.op, false, -1)), wire.OpError, true, -1)
}
