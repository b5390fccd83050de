package ops

import (
	"context"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
)

// dryRunRecorder simulates the server's replies to writes during a dry run. All znode writes succeed, with
// one exception: a create, alone or as the first operation of a transaction, fails if the znode exists or its
// parent does not. Callers rely on those two errors to learn which znodes they must create. Reads go to the
// real servers and do not reflect recorded writes.
type dryRunRecorder struct {
	c   *Conn
	log *dryrun.Log
}

// sendDryRun replaces [zkTransport.send] during a dry run. It records the writes and sends only the reads.
func (z *zkTransport) sendDryRun(ctx context.Context, log *dryrun.Log, requests []request) []call {
	calls := make([]call, len(requests))
	for i, r := range requests {
		if !isWriteOp(r.op) {
			calls[i] = z.send(ctx, r)[0]
			continue
		}
		calls[i] = call{request: r, transport: z, isDryRun: true}
		calls[i].dryRunReply, calls[i].err = dryRunRecorder{z.c, log}.simulateReply(ctx, r)
	}
	return calls
}

// simulateReply records a write, and returns the body of the reply that a server would give.
func (r dryRunRecorder) simulateReply(ctx context.Context, req request) ([]byte, error) {
	if err := r.c.checkRequestACLs(ctx, req.body); err != nil {
		return nil, err
	}

	switch body := req.body.(type) {
	case *wire.MultiRequest:
		return r.multi(ctx, body.Ops)
	case *wire.CreateRequest:
		return r.create(ctx, req.op, body.Path)
	case *wire.CreateTTLRequest:
		return r.create(ctx, req.op, body.Path)
	case *wire.DeleteRequest:
		r.add(dryrun.Delete, body.Path)
		return nil, nil
	case *wire.SetDataRequest:
		r.add(dryrun.Change, body.Path)
		return (&wire.Stat{Version: body.Version}).Append(nil), nil
	case *wire.SetACLRequest:
		r.add(dryrun.Change, body.Path)
		return (&wire.Stat{Aversion: body.Version}).Append(nil), nil
	}
	return nil, ErrReadOnly
}

func (r dryRunRecorder) create(ctx context.Context, op wire.Op, path string) ([]byte, error) {
	if code, err := r.checkCreate(ctx, path); err != nil {
		return nil, err
	} else if code != wire.CodeOK {
		return nil, codeError(code)
	}
	r.add(dryrun.Create, path)
	reply := wire.CreateResponse{Path: path}
	if op != wire.OpCreate {
		reply.Stat = &wire.Stat{}
	}
	return reply.Append(nil), nil
}

func (r dryRunRecorder) multi(ctx context.Context, txn []wire.MultiOp) ([]byte, error) {
	results := make([]wire.MultiResult, len(txn))
	if len(txn) > 0 && isCreate(txn[0].Op) && !isSequential(txn[0]) {
		if code, err := r.checkCreate(ctx, txn[0].Create.Path); err != nil {
			return nil, err
		} else if code != wire.CodeOK {
			for i := range results {
				results[i] = wire.MultiResult{Op: wire.OpError, Err: wire.CodeRuntimeInconsistency}
			}
			results[0].Err = code
			return (&wire.MultiResponse{Results: results}).Append(nil), nil
		}
	}

	for i := 0; i < len(txn); i++ {
		op := txn[i]
		results[i].Op = op.Op
		switch {
		case isCreate(op.Op):
			results[i] = wire.MultiResult{Op: wire.OpCreate, Path: op.Create.Path}
			if next := i + 1; next < len(txn) && txn[next].Op == wire.OpDelete && txn[next].Path == op.Create.Path {
				i, results[next].Op = next, wire.OpDelete // created and deleted atomically, so never visible
			} else {
				r.add(dryrun.Create, op.Create.Path)
			}
		case op.Op == wire.OpSetData:
			r.add(dryrun.Change, op.Path)
		case op.Op == wire.OpDelete:
			r.add(dryrun.Delete, op.Path)
		}
	}

	return (&wire.MultiResponse{Results: results}).Append(nil), nil
}

// checkCreate returns the code that the servers would return for a create, ignoring permissions.
func (r dryRunRecorder) checkCreate(ctx context.Context, path string) (wire.Code, error) {
	switch parent := Parent(path); {
	case r.createdInDryRun(path):
		return wire.CodeNodeExists, nil
	case r.createdInDryRun(parent):
		return wire.CodeOK, nil
	// A create above the chroot would not be in the log, so only a parent inside the chroot is checked. Any other
	// parent is assumed to exist.
	case parent != "/" && r.isInChroot(parent):
		if exists, err := r.c.isPresent(ctx, parent); !exists {
			return wire.CodeNoNode, err
		}
	}

	exists, err := r.c.isPresent(ctx, path)
	if exists {
		return wire.CodeNodeExists, nil
	}
	return wire.CodeOK, err
}

func (r dryRunRecorder) isInChroot(path string) bool {
	return r.c.cfg.Chroot == "" || pathCovers(r.c.cfg.Chroot, path, true)
}

func (r dryRunRecorder) createdInDryRun(path string) bool {
	return r.isInChroot(path) && r.log.Has(dryrun.Write{Action: dryrun.Create, Path: stripChroot(r.c.cfg.Chroot, path)})
}

func (r dryRunRecorder) add(action dryrun.Action, path string) {
	if r.isInChroot(path) {
		r.log.Add(r.c, dryrun.Write{Action: action, Path: stripChroot(r.c.cfg.Chroot, path)})
	}
}
