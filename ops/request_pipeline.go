package ops

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
)

// FreshChildren pipelines Sync and Children, to get an up-to-date child list in one round trip.
//
// Most programs want [Conn.Sync] and [Conn.Children].
func (c *Conn) FreshChildren(ctx context.Context, path string) ([]string, error) {
	if err := CheckPath(path); err != nil {
		return nil, wrapError("ls", path, err)
	}

	syncRequest := request{op: wire.OpSync, path: path, body: &wire.PathRequest{Path: addChroot(c.cfg.Chroot, path)}}
	var list childrenAndStat
	err := c.withPasswordRotation(ctx, path, func(ctx context.Context) error {
		return c.withRetry(ctx, func(s *zkTransport) error {
			calls := s.send(ctx, syncRequest, c.readRequest(wire.OpGetChildren2, path, false))
			_, syncErr := calls[0].receive(ctx)
			body, listErr := calls[1].receive(ctx)
			if err := cmp.Or(syncErr, listErr); err != nil {
				return err
			}
			return decode(body, &list)
		})
	})
	return list.names, wrapError("ls", path, err)
}

// MultiThenChildren applies a transaction and then lists the children of paths, in one round trip. A lone
// create2 is sent as a plain request. The list is nil for a path that could not be read.
//
// Most programs want [Conn.Multi].
func (c *Conn) MultiThenChildren(ctx context.Context, ops []Op, paths ...string) ([]OpResult, [][]string, error) {
	return c.multiThenChildren(ctx, nil, ops, paths...)
}

func (c *Conn) multiThenChildren(ctx context.Context, scope *recipeScope, ops []wire.MultiOp, paths ...string) ([]wire.MultiResult, [][]string, error) {
	results, found, err := c.multiThenRead(ctx, scope, ops, isSingleOp(ops, wire.OpCreate2), pipelinedReads{listPaths: paths})
	children := make([][]string, len(paths))
	for i, f := range found {
		children[i] = f.Children
	}
	return results, children, err
}

// MultiThenGet applies a transaction and then reads a znode, in one round trip. The Stat is zero if the znode
// could not be read. Concurrent calls count towards the session's limit on bulk-read replies in flight, and take a
// second round trip once it is reached.
//
// Most programs want [Conn.Multi].
func (c *Conn) MultiThenGet(ctx context.Context, ops []Op, path string) ([]OpResult, []byte, Stat, error) {
	return c.multiThenGet(ctx, nil, ops, path, nil)
}

// MultiThenGetW is like [Recipe.MultiThenGet], but also sets a watch as [Conn.GetW] does. If the Stat is
// zero, the channel may never receive an event.
//
// Most programs want [Recipe.Multi] and [Conn.GetW].
func (r *Recipe) MultiThenGetW(ctx context.Context, ops []Op, path string) ([]byte, Stat, <-chan Event, error) {
	w := r.newWatcher(ctx, path)
	_, data, stat, err := r.multiThenGet(ctx, r.scope, ops, path, w)
	return data, stat, w.events, err
}

// MultiThenGetAllW is like [Recipe.MultiThenGetW], but reads several znodes, and watches only the first. The error is
// that of the transaction. A failed read has its own in [Found.Err].
//
// Most programs want [Recipe.Multi] and [Conn.ReadAll].
func (r *Recipe) MultiThenGetAllW(ctx context.Context, ops []Op, first string, more ...string) ([]Found, <-chan Event, error) {
	w := r.newWatcher(ctx, first)
	_, found, err := r.multiThenValues(ctx, r.scope, ops, append([]string{first}, more...), w)
	return found, w.events, err
}

func (c *Conn) multiThenGet(ctx context.Context, scope *recipeScope, ops []wire.MultiOp, path string, w *watcher) ([]wire.MultiResult, []byte, Stat, error) {
	results, found, err := c.multiThenValues(ctx, scope, ops, []string{path}, w)
	if err != nil {
		return results, nil, Stat{}, err
	}
	return results, found[0].Data, found[0].Stat, nil
}

// multiThenValues applies a transaction and then reads the values of paths, within the reply budget. w, if set,
// watches the first path. Once the transaction has been applied, errors are reported only in [Found.Err].
func (c *Conn) multiThenValues(ctx context.Context, scope *recipeScope, ops []wire.MultiOp, paths []string, w *watcher) ([]wire.MultiResult, []Found, error) {
	// Waiting for room for values of the worst-case size would allow only 16 of them in each round trip.
	release, hasRoom := c.budget.tryReserve(len(paths), c.budget.worstCaseValueBytes())
	if !hasRoom {
		return c.multiThenSizedValues(ctx, scope, ops, paths, w)
	}
	defer release()

	results, found, err := c.multiThenRead(ctx, scope, ops, isSingleOp(ops, wire.OpCreate2), pipelinedReads{dataPaths: paths, watch: w})
	for _, f := range found {
		c.budget.recordValueSize(len(f.Data))
	}
	return results, found, err
}

// tryReserve reserves room for n replies of the given size, if that is possible without waiting.
func (b *readBudget) tryReserve(n, size int) (release func(), ok bool) {
	total := int64(n) * int64(size)
	if b.batchDivisor() > 1 || !b.bytes.TryAcquire(total) {
		return nil, false
	}
	return func() { b.bytes.Release(total) }, true
}

// multiThenSizedValues is like multiThenValues, but sends only requests for Stats with the transaction. It takes a
// second round trip for the values, and reserves only the bytes that they have.
func (c *Conn) multiThenSizedValues(ctx context.Context, scope *recipeScope, ops []wire.MultiOp, paths []string, w *watcher) ([]wire.MultiResult, []Found, error) {
	all, err := newVisits("read", paths)
	if err != nil {
		return nil, nil, err
	}

	// On a fast link, a bulk read finds out the sizes more cheaply by sampling.
	sized := paths
	if c.minRoundTrip() < highLatency {
		sized = paths[:1]
	}

	// The watch has to wait, because an exists request would also leave one on a missing znode.
	results, stats, err := c.multiThenRead(ctx, scope, ops, isSingleOp(ops, wire.OpCreate2), pipelinedReads{statPaths: sized})
	if err != nil {
		return results, nil, err
	}
	for i, stat := range stats {
		all[i].Found = stat
	}

	// A bulk read cannot watch just one of its znodes, so the first is read separately.
	var bulk sync.WaitGroup
	var bulkErr error
	if len(all) > 1 {
		bulk.Go(func() { bulkErr = bulkReader{c: c}.readEach(ctx, all[1:], wire.OpGetData) })
	}
	found := []Found{c.readSizedValue(ctx, all[0], w)}
	bulk.Wait()

	for _, v := range all[1:] {
		if bulkErr != nil {
			v.Found = Found{Err: bulkErr}
		}
		found = append(found, v.Found)
	}
	return results, found, nil
}

// readSizedValue reads the value of a znode whose Stat has been read, and sets the optional watch w.
func (c *Conn) readSizedValue(ctx context.Context, v *Visit, w *watcher) Found {
	if v.Err != nil {
		return Found{Err: v.Err}
	}

	release, err := c.budget.reserve(ctx, statBytes+int(max(v.Stat.DataLength, 0)))
	if err != nil {
		return Found{Err: err}
	}
	defer release()

	get := c.readRequest(wire.OpGetData, v.Path, w != nil)
	get.watch = w
	body, err := c.roundTripWithRetry(ctx, get)

	found := decodeFound(get.op, callOutcome{body: body, err: err})
	c.budget.recordValueSize(len(found.Data))
	return found
}

// CreateThenRead creates znodes in one transaction, then reads the children of the paths in lists and the
// data of the paths in values, all in one round trip. The read results are returned in that order.
//
// Not all servers support create2, and finding out costs a round trip. If there are several creates and the
// server type is still unknown, plain create is used instead, which returns no Stat. The results then contain
// only a Czxid, and only if the Pzxid of a parent in lists confirms it.
//
// Most programs want [Recipe.Multi].
func (r *Recipe) CreateThenRead(ctx context.Context, creates []Op, lists, values []string) ([]OpResult, []Found, error) {
	if len(creates) > 1 && r.features.knownKind() == kindUnknown {
		creates = slices.Clone(creates)
		for i := range creates {
			if creates[i].Op == wire.OpCreate2 {
				creates[i].Op = wire.OpCreate
			}
		}
	}
	return r.multiThenRead(ctx, r.scope, creates, len(creates) == 1, pipelinedReads{listPaths: lists, dataPaths: values})
}

func isSingleOp(ops []wire.MultiOp, op wire.Op) bool { return len(ops) == 1 && ops[0].Op == op }

// pipelinedReads describes the reads that are pipelined after a transaction.
type pipelinedReads struct {
	listPaths, dataPaths []string // paths to list, and paths whose data to read
	statPaths            []string // paths whose Stat to read
	watch                *watcher // optional; set by the first read
}

// multiThenRead applies a transaction and then reads znodes. A server answers in order, so the reads see the
// transaction. If plainCreate is set, ops must be a single create, which is sent without a multi around it.
func (c *Conn) multiThenRead(ctx context.Context, scope *recipeScope, ops []wire.MultiOp, plainCreate bool, then pipelinedReads) ([]wire.MultiResult, []Found, error) {
	if err := checkOps(ops); err != nil {
		return nil, nil, err
	}

	s := txnWithReads{scope: scope, txn: c.withChroot(ops)}
	name := wire.OpMulti
	if plainCreate {
		name = ops[0].Op
		s.plainCreatePath = normalizeCreate(ops[0]).Create.Path
	}

	for i, p := range slices.Concat(then.listPaths, then.dataPaths, then.statPaths) {
		read := wire.OpExists
		switch {
		case i < len(then.listPaths):
			read = wire.OpGetChildren2
		case i < len(then.listPaths)+len(then.dataPaths):
			read = wire.OpGetData
		}
		if err := CheckPath(p); err != nil {
			return nil, nil, wrapError(read.String(), p, err)
		}

		watches := i == 0 && then.watch != nil
		s.reads = append(s.reads, c.readRequest(read, p, watches))
		if watches {
			s.reads[i].watch = then.watch
		}
	}

	if err := c.submit(ctx, &s); err != nil {
		return nil, nil, wrapError(name.String(), s.plainCreatePath, err)
	}

	found := make([]Found, len(s.reads))
	for i, read := range s.reads {
		found[i] = decodeFound(read.op, s.replies[i])
	}
	s.fillCzxids(found[:len(then.listPaths)])

	results, err := c.multiResults(ops, s.results)
	return results, found, err
}

func decodeFound(op wire.Op, reply callOutcome) Found {
	var v Visit
	err := reply.err
	if err == nil {
		err = v.storeReply(op, reply.body)
	}
	if err != nil {
		return Found{Err: err}
	}
	return v.Found
}

// fillCzxids sets missing Czxids of created znodes to the zxid in the reply header. The protocol does not
// guarantee that this is the transaction's own zxid, so it is used only if it equals the Pzxid of a parent.
func (t *txnWithReads) fillCzxids(parents []Found) {
	if t.zxid <= 0 || !slices.ContainsFunc(parents, func(f Found) bool { return f.Stat.Pzxid == t.zxid }) {
		return
	}
	for i := range t.results {
		if r := &t.results[i]; isCreate(r.Op) && r.Stat.Czxid == 0 {
			r.Stat.Czxid = t.zxid
		}
	}
}
