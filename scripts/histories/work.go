package histories

import (
	"context"
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
)

// The workload's znodes, below a common root: keyCount plain znodes, a parent each for sequential and
// ephemeral znodes, and a pair of twins. maxPaddingBytes is the padding of the largest values.
const (
	keyCount         = 5
	sequentialParent = "/s"
	ephemeralParent  = "/e"
	twinPrefix       = "/t" // prefix of two znodes that one multi sets to the same value
	maxPaddingBytes  = 40_000
)

func keyPath(root string, i int) string  { return fmt.Sprintf("%s/k%d", root, i) }
func twinPath(root string, i int) string { return fmt.Sprintf("%s%s%d", root, twinPrefix, i) }

// worker is a client that runs random operations.
type worker struct {
	*client

	root         string
	valueCounter int
}

func (w *worker) run(ctx context.Context) {
	defer w.disconnect()
	for w.ensureConnected(ctx) == nil {
		w.randomOperation(ctx)
		await.Sleep(ctx, time.Duration(w.rng.IntN(6000))*time.Microsecond)
	}
}

// randomOperation runs one randomly chosen operation. The thresholds are cumulative percentages.
func (w *worker) randomOperation(ctx context.Context) {
	path := keyPath(w.root, w.rng.IntN(keyCount))
	switch p := w.rng.Float64() * 100; {
	case p < 18:
		w.set(path, -1)
	case p < 32:
		if seen, ok := w.get(path, false); ok {
			w.set(path, seen.Version)
		}
	case p < 42:
		w.create(kindCreate, path, 0)
	case p < 48:
		w.remove(path, -1)
	case p < 66:
		w.syncAndGet(path)
	case p < 80:
		w.get(path, p < 73)
	case p < 84:
		w.create(kindCreateSequential, w.root+sequentialParent+"/n", wire.FlagSequential)
	case p < 88:
		w.setTwins()
	case p < 92:
		w.get(twinPath(w.root, 0), false)
		w.ifConnected(func() { w.get(twinPath(w.root, 1), false) })
	case p < 94:
		w.checkAndSet(path, keyPath(w.root, w.rng.IntN(keyCount)))
	case p < 96:
		w.list(w.root + ephemeralParent)
	case p < 97.5:
		w.create(kindCreateEphemeral, fmt.Sprintf("%s%s/%d-%d", w.root, ephemeralParent, w.id, w.valueCounter), wire.FlagEphemeral)
	case p < 99.3:
		w.disconnect() // resume the session on a random server
	case p < 99.4:
		w.disconnect() // stay disconnected, possibly until the session expires
		await.Sleep(ctx, requestedTimeout/2+time.Duration(w.rng.Int64N(int64(requestedTimeout))))
	case p < 99.7:
		w.close()
	default:
		w.disconnect() // abandon the session and let it expire
		w.forgetSession()
	}
}

// ifConnected calls f if the connection is still open.
func (w *worker) ifConnected(f func()) {
	if w.nc != nil {
		f()
	}
}

// uniqueValue returns a value that no other write uses, so that each read can be traced to a write.
func (w *worker) uniqueValue() string {
	w.valueCounter++
	return fmt.Sprintf("%d.%d", w.id, w.valueCounter)
}

// padded appends spaces to value, to vary the size of writes. Their number is derived from a hash of the
// value, so that unpadded can verify it. About one value in 100 is large.
func padded(value string) []byte {
	h := fnv.New32a()
	_, _ = h.Write([]byte(value)) // never fails, by its documentation
	n := h.Sum32() % 100
	if n == 0 {
		n = maxPaddingBytes
	}
	return []byte(value + strings.Repeat(" ", int(n)))
}

// unpadded is the inverse of padded. Data with wrong padding yields a value that no client wrote.
func unpadded(data []byte) string {
	value := strings.TrimRight(string(data), " ")
	if string(padded(value)) != string(data) {
		return fmt.Sprintf("%d bytes that begin with %.20q", len(data), data)
	}
	return value
}

// finish completes r from the reply or error, and adds it to the history. It reports whether the operation
// succeeded.
func (w *worker) finish(r record, got reply, err error) bool {
	r.Return = w.log.now()
	r.Zxid = got.Zxid
	r.Code = got.Err
	switch {
	case err != nil && !r.isWrite():
		return false // a read without a reply reveals nothing
	case err != nil:
		r.Outcome = outcomeUnknown
	case got.Err != wire.CodeOK:
		r.Outcome = outcomeRejected
	default:
		r.Outcome = outcomeOK
	}

	w.addRecord(r)
	return r.Outcome == outcomeOK
}

func (w *worker) create(k kind, path string, flags int32) {
	r := record{Kind: k, Path: path, Value: w.uniqueValue(), Call: w.log.now()}
	got, err := w.call(wire.OpCreate, &wire.CreateRequest{Path: path, Data: padded(r.Value), ACL: wire.WorldACL(), Flags: flags})
	if k == kindCreateSequential && err == nil && got.Err == wire.CodeOK {
		var made wire.CreateResponse
		d := wire.NewDecoder(got.Body)
		made.Decode(&d)
		r.Value = made.Path
	}
	w.finish(r, got, err)
}

func (w *worker) set(path string, version int32) {
	r := record{Kind: kindSet, Path: path, Value: w.uniqueValue(), Version: version, Call: w.log.now()}
	got, err := w.call(wire.OpSetData, &wire.SetDataRequest{Path: path, Data: padded(r.Value), Version: version})
	if err == nil && got.Err == wire.CodeOK {
		var stat wire.Stat
		d := wire.NewDecoder(got.Body)
		stat.Decode(&d)
		r.Made, r.Mzxid = stat.Version, stat.Mzxid
	}
	w.finish(r, got, err)
}

func (w *worker) remove(path string, version int32) {
	r := record{Kind: kindDelete, Path: path, Version: version, Call: w.log.now()}
	got, err := w.call(wire.OpDelete, &wire.DeleteRequest{Path: path, Version: version})
	w.finish(r, got, err)
}

// get reads a znode without a sync, so the result may be stale.
func (w *worker) get(path string, watch bool) (record, bool) {
	return w.getAndRecord(record{Kind: kindGet, Path: path, Watch: watch, Call: w.log.now()})
}

// syncAndGet reads a znode after a sync.
func (w *worker) syncAndGet(path string) (record, bool) {
	r := record{Kind: kindSyncedRead, Path: path, Call: w.log.now()}
	if got, err := w.call(wire.OpSync, &wire.PathRequest{Path: path}); err != nil || got.Err != wire.CodeOK {
		return r, false
	}
	return w.getAndRecord(r)
}

func (w *worker) getAndRecord(r record) (record, bool) {
	got, err := w.call(wire.OpGetData, &wire.PathWatchRequest{Path: r.Path, Watch: r.Watch})
	if err == nil && got.Err == wire.CodeOK {
		var data wire.GetDataResponse
		d := wire.NewDecoder(got.Body)
		data.Decode(&d)
		r.Value = unpadded(data.Data)
		r.Version = data.Stat.Version
		r.Mzxid = data.Stat.Mzxid
		if r.Watch {
			w.watched[r.Path] = true
		}
	}
	return r, w.finish(r, got, err)
}

// list reads the children of a znode after a sync.
func (w *worker) list(path string) (record, bool) {
	r := record{Kind: kindList, Path: path, Call: w.log.now()}
	if got, err := w.call(wire.OpSync, &wire.PathRequest{Path: path}); err != nil || got.Err != wire.CodeOK {
		return r, false
	}

	got, err := w.call(wire.OpGetChildren, &wire.PathWatchRequest{Path: path})
	if err == nil && got.Err == wire.CodeOK {
		var children wire.GetChildrenResponse
		d := wire.NewDecoder(got.Body)
		children.Decode(&d)
		r.Names = append([]string{}, children.Children...)
	}
	return r, w.finish(r, got, err)
}

// setTwins sets both twin znodes to the same value in one multi.
func (w *worker) setTwins() {
	value, call := w.uniqueValue(), w.log.now()
	var m wire.MultiRequest
	var rs []record
	for i := range 2 {
		rs = append(rs, record{Kind: kindSet, Path: twinPath(w.root, i), Value: value, Version: -1, Call: call})
		m.Ops = append(m.Ops, wire.MultiOp{Op: wire.OpSetData, Path: twinPath(w.root, i), Data: padded(value), Version: -1})
	}
	w.multi(&m, rs)
}

// checkAndSet reads a, and then sets b in a multi that checks that a's version is unchanged.
func (w *worker) checkAndSet(a, b string) {
	seen, ok := w.get(a, false)
	if !ok || a == b {
		return
	}
	r := record{Kind: kindSet, Path: b, Value: w.uniqueValue(), Version: -1, Call: w.log.now()}
	w.multi(&wire.MultiRequest{Ops: []wire.MultiOp{
		{Op: wire.OpCheck, Path: a, Version: seen.Version},
		{Op: wire.OpSetData, Path: b, Data: padded(r.Value), Version: -1},
	}}, []record{{Kind: kindCheck, Path: a, Version: seen.Version, Call: r.Call}, r})
}

// multi sends m and records its results. rs has one record per operation.
func (w *worker) multi(m *wire.MultiRequest, rs []record) {
	got, err := w.call(wire.OpMulti, m)
	if err != nil {
		for _, r := range rs {
			w.finish(r, got, err)
		}
		return
	}

	var results wire.MultiResponse
	d := wire.NewDecoder(got.Body)
	results.Decode(&d)
	if d.Err() != nil || len(results.Results) != len(rs) {
		return // the multi was rejected without per-operation results
	}

	for i, r := range rs {
		res := results.Results[i]
		failed := res.Op == wire.OpError
		if failed && (res.Err == wire.CodeRuntimeInconsistency || (res.Err == wire.CodeOK && r.Kind != kindCheck)) {
			continue // this operation was rolled back or skipped because another one failed
		}

		got.Err = res.Err
		r.Made = res.Stat.Version
		r.Mzxid = res.Stat.Mzxid
		w.finish(r, got, nil)
	}
}

// close closes the session.
func (w *worker) close() {
	r := record{Kind: kindClosed, Call: w.log.now()}
	got, err := w.call(wire.OpCloseSession, nil)
	if err == nil && got.Err == wire.CodeOK {
		w.finish(r, got, nil)
	}
	w.disconnect()
	w.forgetSession()
}
