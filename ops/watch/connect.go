package watch

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// retryPause is the delay before retrying servers that lag behind.
const retryPause = 100 * time.Millisecond

// needsReconnect discards the current watch, and reports whether the Watcher can recover from err with a new
// connection or session.
func (w *Watcher) needsReconnect(err error) bool {
	w.tail = nil
	w.batch = nil
	w.deferred = nil

	switch {
	case errors.Is(err, ops.ErrMissed), errors.Is(err, ops.ErrSessionExpired), errors.Is(err, ops.ErrSessionMoved):
		return true
	case ops.Transient(err), errors.Is(err, ops.ErrNoServer):
		// Start a new session. The old one owns no znodes, and servers restored from a backup would never accept it.
		w.Close()
		return true
	}
	return false
}

func (w *Watcher) report(line string) {
	if w.opts.OnMessage != nil {
		w.opts.OnMessage(line)
	}
}

// resume sets the watch, reads all watched znodes and returns the differences from the cache.
func (w *Watcher) resume(ctx context.Context) ([]Event, error) {
	var err error
	if w.conn, err = w.sessions.Conn(ctx); err != nil { // opens a session if there is none
		return nil, err
	}

	tail, err := w.openTail(ctx)
	if err != nil {
		return nil, err
	}
	w.tail = tail

	reads, err := w.readAll(ctx)
	if err == nil {
		err = w.checkRoots(ctx, reads[:len(w.opts.Paths)])
	}
	if err != nil {
		w.tail = nil
		return nil, err
	}

	if !w.loaded {
		for _, s := range reads[:len(w.opts.Paths)] {
			if errors.Is(s.Err, ops.ErrNoAuth) {
				return nil, &ops.Error{Op: "watch", Path: s.path, Err: s.Err}
			}
		}
	}

	if w.dataLost {
		w.dataLost = false
		if w.onDataLoss != nil {
			w.onDataLoss()
		}
	}

	events := w.reconcileFullRead(reads, tail.Seen())
	w.polls = pollSchedule{}
	w.polls.recordPoll(w.nodes)
	return events, nil
}

// checkRoots checks whether a watched path has gone back in time, and lets the caller wait for a restore. A restored
// ensemble starts a new epoch, so its zxid alone often does not reveal the loss.
func (w *Watcher) checkRoots(ctx context.Context, roots []readResult) error {
	for _, r := range roots {
		if r.Err != nil && !errors.Is(r.Err, ops.ErrNoNode) {
			continue
		}

		pzxid := w.cachedPzxid(r.path)
		if !w.opened {
			pzxid = max(pzxid, w.opts.EarlierPzxid)
		}
		if r.Stat.Pzxid < pzxid && !w.dataLost {
			if lost, err := w.conn.RolledBack(ctx, r.path, pzxid); err != nil {
				return err
			} else if lost {
				w.acceptDataLoss()
			}
		}

		onlyBuiltIn := r.path == "/" && slices.Equal(r.Children, []string{"zookeeper"})
		if w.opts.OnEmpty != nil && (r.Stat.NumChildren == 0 || onlyBuiltIn) && r.Stat.DataLength == 0 {
			w.calledOnEmpty = true
			if err := w.opts.OnEmpty(ctx, w.conn, w.dataLost); err != nil {
				// If the wait was interrupted, the next read may find part of a restore.
				w.awaitsRestore = ctx.Err() != nil || !errors.Is(err, ops.ErrMissed)
				return err
			}
		}
	}

	if w.awaitsRestore && w.opts.AwaitRestore != nil {
		w.opts.AwaitRestore(ctx, w.conn)
		w.awaitsRestore = ctx.Err() != nil
		return ops.ErrMissed
	}
	return nil
}

// cachedPzxid returns the highest Pzxid that the znode at path is known to have had. A recursive watch does
// not reread the parent of a new child.
func (w *Watcher) cachedPzxid(path string) int64 {
	n := w.nodes[path]
	if n == nil {
		return 0
	}
	pzxid := n.stat.Pzxid
	for name := range n.cachedChildren {
		if child := w.nodes[ops.Join(path, name)]; child != nil {
			pzxid = max(pzxid, child.stat.Czxid)
		}
	}
	return pzxid
}

// acceptDataLoss makes the Watcher continue from the servers' older state.
func (w *Watcher) acceptDataLoss() {
	w.report("the servers have lost their data or belong to a different ensemble; comparing with their current state")
	w.reportedUpTo.Zxid = 1
	w.readUpTo = 0
	w.dataLost = true
	w.awaitsRestore = true
}

// openTail opens a Tail that outlives ctx, since ctx covers only one call to Next.
func (w *Watcher) openTail(ctx context.Context) (*ops.Tail, error) {
	if w.closeTail != nil {
		w.closeTail()
	}
	var lasting context.Context
	lasting, w.closeTail = context.WithCancel(context.WithoutCancel(ctx))
	detach := context.AfterFunc(ctx, w.closeTail)
	tail, err := w.conn.Tail(lasting, w.opts.Paths, w.opts.Recursive)
	if !detach() {
		return nil, &ops.Error{Op: "watch", Path: strings.Join(w.opts.Paths, " "), Err: ctx.Err()}
	}
	return tail, err
}

// dialUpToDate opens a session on a server that has every transaction the Watcher has seen. If the servers
// turn out to have lost data, it accepts their state instead.
func (w *Watcher) dialUpToDate(ctx context.Context, _ func(error)) (*ops.Conn, error) {
	seen := max(w.reportedUpTo.Zxid, w.readUpTo)

	// A server that lacks the requested zxid just closes the connection, which looks like an outage. A dial
	// without a zxid may wait out an outage indefinitely, so Open starts with one.
	requireZxid := w.opened || seen == 0
	for refused := 1; ; refused++ {
		if requireZxid {
			conn, err := w.dial(ctx, seen)
			if err == nil || ctx.Err() != nil || seen == 0 || !w.needsReconnect(err) {
				return conn, err
			}
		}

		// Servers that refuse a client because it has seen later transactions either lag behind and will catch
		// up, or have lost data.
		conn, err := w.dial(ctx, 0)
		if err != nil {
			return nil, err
		}
		lost, err := conn.RolledBack(ctx, "", seen)
		switch {
		case !lost && conn.Seen() >= seen, !lost && err == nil:
			return conn, nil
		case lost && refused > 1:
			w.acceptDataLoss()
			return conn, nil
		}

		_ = conn.Close() // this session was only a probe
		requireZxid = requireZxid || err != nil
		if !await.Sleep(ctx, retryPause) {
			return nil, ctx.Err()
		}
	}
}

// sessionChanged reports the start and the end of an outage that made Dial fail.
func (w *Watcher) sessionChanged(c session.Change) {
	if c.State == session.NoServer || c.Outage > 0 {
		w.report(c.String())
	}
}
