package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops/wire"
)

// ErrMissed means that a [Tail] has ended and reports no later changes.
var ErrMissed = errors.New("changes may have been missed")

// Notice counts the events of one znode since the last call of [Tail.Take]. It does not contain the present
// state of the znode.
type Notice struct {
	Path                                string
	Created, Changed, Deleted, Children int
	Zxid                                int64 // of the last event; 0 on servers before 3.9, which do not send it
}

// maxNotices limits the number of pending notices.
const maxNotices = 1 << 17

// Tail reports every change of some znodes until it is closed or the connection is lost. Servers since 3.6
// support addWatch, where one watch covers a whole subtree. On older servers a watch ends with its first event,
// so [Tail.Read] sets it again, and only znodes that were read are watched.
type Tail struct {
	c          *Conn
	s          *zkTransport
	paths      []string
	recursive  bool
	stays      bool
	ended      chan struct{} // closed by Close, and with the connection
	hasNotices chan struct{} // holds a token when there are notices

	mu      sync.Mutex
	notices []Notice
	index   map[string]int // of notices, by path
	flooded bool
	closed  *Mark       // what Seen was at Close
	detach  func() bool // from the context
}

// Tail watches the znodes at paths, which may not exist yet, and the names of their children, or with
// recursive their whole subtrees. It returns when the watches are set: it reports every change after that. The
// Tail ends with ctx or [Tail.Close]. The servers keep its watches as long as the connection lasts, so a Tail
// is best given its own session.
//
// Most programs want Changes of package ops/watch.
func (c *Conn) Tail(ctx context.Context, paths []string, recursive bool) (*Tail, error) {
	if len(paths) == 0 {
		return nil, wrapError("watch", "", fmt.Errorf("%w: none is given", ErrBadPath))
	}
	for _, p := range paths {
		if err := CheckPath(p); err != nil {
			return nil, wrapError("watch", p, err)
		}
	}
	var t *Tail
	err := c.repeat(ctx, func(s *zkTransport) error {
		t = &Tail{
			c: c, s: s, paths: paths, recursive: recursive,
			ended: make(chan struct{}), hasNotices: make(chan struct{}, 1), index: make(map[string]int),
		}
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
	t.mu.Lock()
	defer t.mu.Unlock()
	t.detach = context.AfterFunc(ctx, t.Close)
	return t, nil
}

// Close ends the Tail: it collects no more notices, and [Tail.Take] fails with [ErrMissed].
func (t *Tail) Close() {
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed != nil {
		return
	}
	t.closed = t.s.seen.Load()
	t.detach()
	t.s.tails = slices.DeleteFunc(t.s.tails, func(other *Tail) bool { return other == t })
	select {
	case <-t.ended: // with the connection
	default:
		close(t.ended)
	}
}

// setPersistentWatches sets watches that stay, if the servers have them.
func (t *Tail) setPersistentWatches(ctx context.Context) error {
	mode := wire.WatchPersistent
	if t.recursive {
		mode = wire.WatchRecursive
	}
	for _, p := range t.paths {
		body := &wire.AddWatchRequest{Path: addChroot(t.c.cfg.Chroot, p), Mode: mode}
		_, err := t.s.roundTrip(ctx, request{op: wire.OpAddWatch, path: p, body: body})
		switch {
		case t.s.refusedOp.Load():
			return errCut
		case errors.Is(err, ErrUnsupported):
			return nil
		case err != nil:
			return err
		}
	}
	t.stays = true
	return nil
}

// Stays reports whether the servers keep the watch after an event. If so, new znodes are reported, and the
// caller does not have to read the lists of children again.
func (t *Tail) Stays() bool { return t.stays }

// Mark is a point in the history of the ensemble.
type Mark struct {
	Zxid int64
	Time time.Time // when this client received it
}

// Wait returns when there are notices, or when the Tail has ended. It fails if ctx ends.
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

// Take waits for a notice, collects more during pause, and returns them in the order of their first events.
// They cover every change up to the Mark.
//
// It fails with [ErrMissed] if the connection is lost, or if there are too many notices. The Mark is then zero
// unless no notices are left.
func (t *Tail) Take(ctx context.Context, pause time.Duration) ([]Notice, Mark, error) {
	select {
	case <-t.ended:
		return t.last()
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
	seen := t.Seen() // first, because later notices are not counted in it
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.flooded {
		return nil, Mark{}, ErrMissed
	}
	all := t.notices
	t.notices = nil
	clear(t.index)
	return all, seen, nil
}

func (t *Tail) last() ([]Notice, Mark, error) {
	seen := t.Seen()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.flooded || len(t.notices) > 0 {
		seen = Mark{}
	}
	return nil, seen, ErrMissed
}

// Seen returns the point up to which every change has been reported.
func (t *Tail) Seen() Mark {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *cmp.Or(t.closed, t.s.seen.Load())
}

// Pending returns the pending notice of a znode, if there is one. After a read it covers every change that the
// read has shown.
func (t *Tail) Pending(path string) Notice {
	t.mu.Lock()
	defer t.mu.Unlock()
	if i, ok := t.index[path]; ok {
		return t.notices[i]
	}
	return Notice{Path: path}
}

// wakeReader wakes the reader of the notices.
func (t *Tail) wakeReader() {
	select {
	case t.hasNotices <- struct{}{}:
	default: // it is already awake
	}
}

// addEvent adds an event. It returns false if the Tail has ended.
func (t *Tail) addEvent(typ wire.EventType, path string, zxid int64) bool {
	if !slices.ContainsFunc(t.paths, func(root string) bool { return covers(root, path, t.recursive) }) {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	i, ok := t.index[path]
	switch {
	case ok:
	case len(t.notices) == maxNotices:
		t.flooded = true
		t.notices = nil
		t.index = nil
	default:
		i = len(t.notices)
		t.index[path] = i
		t.notices = append(t.notices, Notice{Path: path})
	}
	if !t.flooded {
		t.notices[i].add(typ, zxid)
	}
	t.wakeReader()
	return !t.flooded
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

// covers reports whether a watch on root covers path.
func covers(root, path string, recursive bool) bool {
	return path == root || (recursive && zpath.Below(path, root))
}

// Read reads znodes on the connection of the watch, and fails with [ErrMissed] if that is lost. On servers
// without addWatch it sets a watch on each znode that it reads.
func (t *Tail) Read(ctx context.Context, paths []string, want Want) ([]Found, error) {
	r := reader{c: t.c, pinned: t.s}
	return readPaced(ctx, paths, func(some []*Visit) error {
		switch {
		case !t.stays:
			return t.readAndWatch(ctx, some, want)
		case t.recursive || !want.Children:
			return r.read(ctx, some, want)
		case want.Data: // names and Stat must be consistent
			return r.readEach(ctx, some, wire.OpGetData, wire.OpGetChildren2)
		}
		return r.readEach(ctx, some, wire.OpGetChildren2)
	})
}

// readAndWatch reads znodes and sets one-time watches. Unlike getData, exists also leaves a watch on a missing
// znode. Only the Tail's own paths need that: others appear in their parent's list.
func (t *Tail) readAndWatch(ctx context.Context, all []*Visit, want Want) error {
	r := reader{c: t.c, pinned: t.s, watch: true}
	own := func(v *Visit) bool { return slices.Contains(t.paths, v.Path) }
	if err := r.readEach(ctx, filter(all, own), wire.OpExists); err != nil {
		return err
	}
	if err := r.readEach(ctx, filter(all, func(v *Visit) bool { return want.Data || !own(v) }), wire.OpGetData); err != nil {
		return err
	}
	if !want.Data {
		dropData(all)
	}
	return r.readEach(ctx, all, wire.OpGetChildren2)
}

// addTail registers t to receive events.
func (s *zkTransport) addTail(t *Tail) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return errCut
	}
	s.tails = append(s.tails, t)
	return nil
}

func (s *zkTransport) removeTail(t *Tail) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tails = slices.DeleteFunc(s.tails, func(other *Tail) bool { return other == t })
}

// notify passes an event to the watches and Tails without blocking.
func (s *zkTransport) notify(h wire.ReplyHeader, d wire.Decoder) error {
	var e wire.WatcherEvent
	e.Decode(&d)
	if d.Err() != nil {
		return d.Err()
	}
	s.c.watches.fire(e)
	path := stripChroot(s.c.cfg.Chroot, e.Path)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tails = slices.DeleteFunc(s.tails, func(t *Tail) bool { return !t.addEvent(e.Type, path, h.Zxid) })
	return nil
}
