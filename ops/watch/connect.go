package watch

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// retryPause is the pause before servers that lag behind are asked again.
const retryPause = 100 * time.Millisecond

// needsReconnect reports whether err means that a connection or session has ended and must be replaced.
func (w *Watcher) needsReconnect(err error) bool {
	w.tail = nil
	w.batch = nil
	w.deferred = nil
	switch {
	case errors.Is(err, ops.ErrMissed), errors.Is(err, ops.ErrSessionExpired), errors.Is(err, ops.ErrSessionMoved):
		return true
	case ops.Transient(err), errors.Is(err, ops.ErrNoServer):
		w.Close() // the session is not needed, and restored servers would never accept it
		return true
	}
	return false
}

func (w *Watcher) reportReachability(alone bool, line string) {
	if w.reportedUnreachable != alone && w.opts.OnMessage != nil {
		w.opts.OnMessage(line)
	}
	w.reportedUnreachable = alone
}

// resume sets the watch, reads all watched znodes and returns the differences from the mirror.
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
	reads, err := w.read(ctx, w.opts.Paths, true)
	if err != nil {
		w.tail = nil
		return nil, err
	}
	if !w.known {
		for _, s := range reads[:len(w.opts.Paths)] {
			if errors.Is(s.Err, ops.ErrNoAuth) {
				return nil, &ops.Error{Op: "watch", Path: s.path, Err: s.Err}
			}
		}
	}
	w.reportReachability(false, "a server is there again")
	events := w.compare(reads, tail.Seen())
	w.looks = pollSchedule{}
	w.looks.recordPoll(w.nodes)
	return events, nil
}

// openTail returns a Tail that outlasts ctx, which is that of one call of Next.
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

// dialCurrent opens a session with servers that have all that the watcher has seen, unless they have lost their data.
func (w *Watcher) dialCurrent(ctx context.Context, waiting func(error)) (*ops.Conn, error) {
	seen := max(w.reportedUpTo.Zxid, w.readUpTo)
	// The first dial may wait for servers without end, and would take their refusal for an outage.
	mayBeRefused := w.opened || seen == 0
	for refused := 1; ; refused++ {
		if mayBeRefused {
			conn, err := w.dial(ctx, seen)
			if err == nil || ctx.Err() != nil || seen == 0 || !w.needsReconnect(err) {
				return conn, err
			}
			if w.opened {
				waiting(err)
			}
		}
		// Servers that refuse a client because it has seen later transactions either lag behind and will catch
		// up, or have lost data.
		conn, err := w.dial(ctx, 0)
		if err != nil {
			return nil, err
		}
		synced := conn.Sync(ctx, "/") == nil
		switch {
		case !mayBeRefused && conn.Seen() >= seen:
			return conn, nil
		case refused > 1 && synced && conn.Seen() < seen:
			w.reportedUnreachable = true // so that this is said even if no outage was
			w.reportReachability(false, "the servers have lost their data, or are others; comparing with what they have")
			w.reportedUpTo.Zxid, w.readUpTo = 1, 0
			return conn, nil
		}
		_ = conn.Close() // it was only a test
		mayBeRefused = mayBeRefused || !synced
		if !await.Pause(ctx, retryPause) {
			return nil, ctx.Err()
		}
	}
}

// sessionChanged says that there is no server. The end of the outage is said when the watch is set again.
func (w *Watcher) sessionChanged(c session.Change) {
	if c.State == session.NoServer {
		w.reportedUnreachable = false // the loop paces its reports
		w.reportReachability(true, c.String())
	}
}
