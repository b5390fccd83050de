package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// ErrMissed means that a [Tail] has stopped reporting changes, because it was closed, lost its connection or
// overflowed its buffer.
var ErrMissed = errors.New("changes may have been missed")

// Notice counts the watch events for one znode since the last call to [Tail.Take]. It does not contain the
// znode's current state.
type Notice struct {
	Path                                string
	Created, Changed, Deleted, Children int
	Zxid                                int64 // zxid of the last event; 0 on servers before 3.9, which do not send it
}

// maxNotices limits the number of pending notices.
const maxNotices = 1 << 17

// Tail is a continuous watch, named after tail -f. It reports every change to a set of znodes until it is
// closed or the connection is lost. On ZooKeeper 3.6 and later it uses persistent watches, which can cover a
// whole subtree. Older servers have only one-time watches, which [Tail.Read] sets, so only znodes that have
// been read are watched.
type Tail struct {
	catchUpHook

	c          *Conn
	transport  *zkTransport
	paths      []string
	recursive  bool
	persistent bool
	ended      chan struct{} // closed by Close, or when the connection is lost
	hasNotices chan struct{} // holds a token when there are notices

	mu          sync.Mutex
	notices     []Notice
	gone        []bool         // for each notice, whether its last event is a deletion
	index       map[string]int // position in notices, by path
	overflowed  bool
	seenAtClose *Mark       // value of Seen when Close was called
	detach      func() bool // stops the context from calling Close
}

// Tail watches the znodes at paths and their child lists or, if recursive is set, their whole subtrees. The
// znodes need not exist yet. Every change after Tail returns is reported, until ctx is done or [Tail.Close]
// is called. The servers keep the watches for as long as the connection lasts, so a Tail should have its own
// session; see [Conn.Clone].
//
// Most programs should use Changes in package ops/watch instead.
func (c *Conn) Tail(ctx context.Context, paths []string, recursive bool) (*Tail, error) {
	if len(paths) == 0 {
		return nil, wrapError("watch", "", fmt.Errorf("%w: at least one path is required", ErrBadPath))
	}
	for _, p := range paths {
		if err := CheckPath(p); err != nil {
			return nil, wrapError("watch", p, err)
		}
	}

	var t *Tail
	err := c.withRetry(ctx, func(s *zkTransport) error {
		t = &Tail{
			c:          c,
			transport:  s,
			paths:      paths,
			recursive:  recursive,
			ended:      make(chan struct{}),
			hasNotices: make(chan struct{}, 1),
			index:      make(map[string]int),
		}
		t.catchUpHook = newCatchUpHook(t)

		if err := s.addTail(t); err != nil {
			return err
		}
		err := t.setPersistentWatches(ctx)
		if err != nil {
			s.removeTail(t)
		}
		return err
	})
	if err != nil {
		return nil, wrapError("watch", paths[0], err)
	}

	// If ctx is already done, AfterFunc starts Close at once in another goroutine. The lock keeps Close from calling
	// t.detach before it is set.
	t.mu.Lock()
	defer t.mu.Unlock()
	t.detach = context.AfterFunc(ctx, t.Close)
	return t, nil
}

// Close ends the Tail: it collects no more notices, and [Tail.Take] fails with [ErrMissed].
func (t *Tail) Close() {
	t.transport.mu.Lock()
	defer t.transport.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.seenAtClose != nil {
		return
	}

	t.seenAtClose = t.transport.lastReply.Load()
	t.detach()
	t.transport.tails = slices.DeleteFunc(t.transport.tails, func(other *Tail) bool { return other == t })
	select {
	case <-t.ended: // already closed by the connection loss
	default:
		close(t.ended)
	}
}

// setPersistentWatches sets persistent watches if the servers support them.
func (t *Tail) setPersistentWatches(ctx context.Context) error {
	// The first request goes alone, because a server that lacks the operation closes the connection.
	batches := [][]string{t.paths[:1]}
	batches = slices.AppendSeq(batches, slices.Chunk(t.paths[1:], maxPipelinedReads))

	for _, paths := range batches {
		err := t.addWatches(ctx, paths)
		switch {
		case t.transport.hitUnsupportedOp.Load():
			return errDisconnected
		case errors.Is(err, ErrUnsupported):
			return nil
		case errors.Is(err, wire.CodeMarshallingError): // the answer of a server with WatchManagerOptimized
			return nil
		case err != nil:
			return err
		}
	}

	t.persistent = true
	return nil
}

// addWatches sets persistent watches on paths in one round trip, and returns the first error.
func (t *Tail) addWatches(ctx context.Context, paths []string) error {
	mode := wire.WatchPersistent
	if t.recursive {
		mode = wire.WatchRecursive
	}

	requests := make([]request, len(paths))
	for i, p := range paths {
		body := &wire.AddWatchRequest{Path: addChroot(t.c.cfg.Chroot, p), Mode: mode}
		requests[i] = request{op: wire.OpAddWatch, path: p, body: body}
	}

	var first error
	calls := t.transport.send(ctx, requests...)
	for i := range calls {
		_, err := calls[i].receive(ctx)
		first = cmp.Or(first, err)
	}
	return first
}

// Stays reports whether the Tail uses persistent watches. If so, new znodes are reported without the caller
// having to reread child lists.
func (t *Tail) Stays() bool { return t.persistent }

// Mark is a position in the ensemble's transaction history.
type Mark struct {
	Zxid int64
	Time time.Time // when this client received a reply with that zxid
}

// Wait blocks until there are notices, the Tail is closed or its connection is lost. It fails if ctx is done.
func (t *Tail) Wait(ctx context.Context) error {
	select {
	case <-t.ended:
		return nil
	case <-t.hasNotices:
		t.wakeReader()
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Take waits for a notice, collects more for the duration of pause, and returns them in the order of their
// first events. They cover every change up to the returned Mark.
//
// It fails with [ErrMissed] if the connection is lost or the notice buffer overflows. In that case, the Mark
// is zero if any notices were left undelivered.
func (t *Tail) Take(ctx context.Context, pause time.Duration) ([]Notice, Mark, error) {
	select {
	case <-t.ended:
		return t.takeAfterEnd()
	case <-ctx.Done():
		return nil, Mark{}, ctx.Err()
	case <-t.hasNotices:
	}

	if pause > 0 {
		timer := time.NewTimer(pause)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-t.ended:
		case <-ctx.Done():
			t.wakeReader()
			return nil, Mark{}, ctx.Err()
		}
	}

	return t.takeNotices()
}

// takeNotices removes and returns the pending notices.
func (t *Tail) takeNotices() ([]Notice, Mark, error) {
	// Read the mark first, so that it covers no notice that arrives later.
	seen := t.Seen()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.overflowed {
		return nil, Mark{}, ErrMissed
	}

	all := t.notices
	t.clearNotices()
	return all, seen, nil
}

// clearNotices drops the pending notices. The caller must hold t.mu.
func (t *Tail) clearNotices() {
	t.notices = nil
	t.gone = nil
	clear(t.index)
}

// takeAfterEnd returns the result of Take for a Tail that was closed or has lost its connection.
func (t *Tail) takeAfterEnd() ([]Notice, Mark, error) {
	seen := t.Seen()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.overflowed || len(t.notices) > 0 {
		seen = Mark{}
	}
	return nil, seen, ErrMissed
}

// Seen returns the point up to which every change has been reported.
func (t *Tail) Seen() Mark {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *cmp.Or(t.seenAtClose, t.transport.lastReply.Load())
}

// Pending returns the notice for path that Take has not returned yet; the counts are zero if there is none.
// Events arrive before replies, so after a read the notice includes every change that the read reflects.
func (t *Tail) Pending(path string) Notice {
	t.mu.Lock()
	defer t.mu.Unlock()
	if i, ok := t.index[path]; ok {
		return t.notices[i]
	}
	return Notice{Path: path}
}

// HasNotices reports whether [Tail.Take] has notices to return, or would fail with [ErrMissed]. If it reports false
// after a read, no znode has changed since the last Take, as far as the servers send events.
func (t *Tail) HasNotices() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.notices) > 0 || t.overflowed || await.IsClosed(t.ended)
}

// wakeReader unblocks a current or future call to Take or Wait.
func (t *Tail) wakeReader() {
	await.Notify(t.hasNotices)
}

// addEvent records an event. It returns false if the notice buffer has overflowed.
func (t *Tail) addEvent(typ wire.EventType, path string, zxid int64) bool {
	if !slices.ContainsFunc(t.paths, func(root string) bool { return pathCovers(root, path, t.recursive) }) {
		return true
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	i, ok := t.index[path]
	switch {
	case ok:
	case len(t.notices) == maxNotices:
		t.overflowed = true
		t.clearNotices()
		t.index = nil
	default:
		i = len(t.notices)
		t.index[path] = i
		t.notices = append(t.notices, Notice{Path: path})
		t.gone = append(t.gone, false)
	}

	if !t.overflowed {
		t.notices[i].add(typ, zxid)
		t.gone[i] = typ == wire.EventNodeDeleted
	}
	t.wakeReader()
	return !t.overflowed
}

func (n *Notice) add(typ wire.EventType, zxid int64) {
	switch typ {
	case wire.EventNodeCreated:
		n.Created++
	case wire.EventNodeDeleted:
		n.Deleted++
	case wire.EventNodeDataChanged:
		n.Changed++
	case wire.EventNodeChildrenChanged:
		n.Children++
	}
	n.Zxid = max(n.Zxid, zxid)
}

// pathCovers reports whether path is root or, if recursive is set, a descendant of root.
func pathCovers(root, path string, recursive bool) bool {
	return path == root || (recursive && zpath.IsDescendant(path, root))
}

// Read reads znodes over the Tail's connection, and fails with [ErrMissed] if that connection is lost. On
// servers without persistent watches, it sets one-time watches on each znode that it reads.
func (t *Tail) Read(ctx context.Context, paths []string, want Want) ([]Found, error) {
	r := bulkReader{c: t.c, pinnedTransport: t.transport}
	return readPaced(ctx, paths, func(some []*Visit) error {
		switch {
		case !t.persistent:
			return t.readAndWatch(ctx, some, want)
		case t.recursive || !want.Children:
			return r.read(ctx, some, want)
		case want.Data: // names and Stat must be consistent
			return r.readEach(ctx, some, wire.OpGetData, wire.OpGetChildren2)
		}
		return r.readEach(ctx, some, wire.OpGetChildren2)
	})
}

// readAndWatch reads znodes and sets one-time watches. Unlike getData, exists also sets a watch on a missing
// znode. Only the Tail's root paths need that, because the creation of any other znode triggers its parent's
// child watch.
func (t *Tail) readAndWatch(ctx context.Context, all []*Visit, want Want) error {
	r := bulkReader{c: t.c, pinnedTransport: t.transport, watch: true}
	own := func(v *Visit) bool { return slices.Contains(t.paths, v.Path) }
	if err := r.readEach(ctx, filterVisits(all, own), wire.OpExists); err != nil {
		return err
	}
	if err := r.readEach(ctx, filterVisits(all, func(v *Visit) bool { return want.Data || !own(v) }), wire.OpGetData); err != nil {
		return err
	}

	if !want.Data {
		dropData(all)
	}
	return r.readEach(ctx, all, wire.OpGetChildren2)
}

// addTail registers t to receive events.
func (z *zkTransport) addTail(t *Tail) error {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.closed {
		return errDisconnected
	}
	z.tails = append(z.tails, t)
	return nil
}

func (z *zkTransport) removeTail(t *Tail) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.tails = slices.DeleteFunc(z.tails, func(other *Tail) bool { return other == t })
}

// dispatchEvent passes an event to the watches and Tails without blocking.
func (z *zkTransport) dispatchEvent(h wire.ReplyHeader, d wire.Decoder) error {
	var e wire.WatcherEvent
	e.Decode(&d)
	if d.Err() != nil {
		return d.Err()
	}

	z.c.watches.fire(e)
	path := stripChroot(z.c.cfg.Chroot, e.Path)

	z.mu.Lock()
	defer z.mu.Unlock()
	z.tails = slices.DeleteFunc(z.tails, func(t *Tail) bool { return !t.addEvent(e.Type, path, h.Zxid) })
	return nil
}
