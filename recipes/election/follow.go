package election

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
)

// Follow yields the current leader at path and then each new leader, or nil when there is none. It may skip a
// leader that has already been replaced, but never the latest one. It survives connection loss and session
// expiry, using dial to open a new session. onMessage, if not nil, receives a message for the user when the
// servers become unreachable and when they are back. The sequence stops after an error or when ctx is done.
//
// Follow closes every connection that dial returns, so dial must open a new one. It must not return a Conn that the
// program uses elsewhere.
func Follow(ctx context.Context, dial watch.Dial, path string, onMessage func(line string)) iter.Seq2[*Leader, error] {
	return func(yield func(*Leader, error) bool) {
		line := &frontOfLine{path: path}
		w, err := watch.Open(ctx, withSync(dial, path), watch.Options{Paths: []string{path}, OnList: line.update, Pause: eventPause, OnMessage: onMessage})
		if err != nil {
			yield(nil, err)
			return
		}
		defer w.Close()
		line.isFollowed = true

		var last *Leader
		for first := true; ; first = false {
			l := line.leader
			if _, exists := w.Get(path); !exists && !w.IsDenied(path) {
				l = nil
			}

			if (first || !sameLeader(l, last)) && !yield(l, nil) {
				return
			}
			last = l

			if _, err := w.Next(ctx); err != nil {
				if ctx.Err() == nil {
					yield(nil, err)
				}
				return
			}
		}
	}
}

// withSync wraps dial to sync each new session, because a lagging server could return a stale leader.
func withSync(dial watch.Dial, path string) watch.Dial {
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		c, err := dial(ctx, seen)
		if err != nil {
			return nil, err
		}
		if err := c.Sync(ctx, path); err != nil {
			_ = c.Close() // the session is not returned, so close it here
			return nil, err
		}
		return c, nil
	}
}

const (
	eventPause  = time.Millisecond // lets one listing cover the events for all znodes of a candidate
	deniedPause = 2 * time.Second  // between attempts to read a leader's znode that an ACL hides
)

// frontOfLine tracks the first two candidates of an election. A candidate has up to three znodes, so following every
// znode would cost several times as much. Knowing the successor in advance saves a round trip at a handover.
type frontOfLine struct {
	path       string
	isFollowed bool // the watch has been opened

	leader, successor *Leader

	// Names can repeat after the path has been recreated, or the servers have lost data.
	conn  *ops.Conn
	czxid int64
}

// update finds the leader among children. It implements [watch.Options.OnList].
func (f *frontOfLine) update(ctx context.Context, c *ops.Conn, parent ops.Stat, children []string) error {
	names, err := recipes.InLine(f.path, children)
	if err != nil {
		return err
	}
	names = slices.CompactFunc(names, isSameCandidate)

	known := make(map[string]*Leader)
	for _, l := range []*Leader{f.leader, f.successor} {
		if l != nil && c == f.conn && parent.Czxid == f.czxid {
			known[ops.Base(l.Node)] = l
		}
	}

	// Report a handover at once. The next successor is read at the next change.
	if len(names) > 0 && f.successor != nil && known[names[0]] == f.successor {
		f.leader, f.successor = f.successor, nil
		return nil
	}

	leader, successor, err := f.readFront(ctx, c, names, known)
	if errors.Is(err, ops.ErrNoAuth) && f.isFollowed {
		await.Sleep(ctx, deniedPause) // no event reports the repair of an ACL
		return ops.ErrMissed
	}
	if err != nil {
		return err
	}

	f.leader, f.successor = leader, successor
	f.conn, f.czxid = c, parent.Czxid
	return nil
}

// readFront returns the first two of the named candidates that still exist, or nil in their place. It reads only
// those that are not known.
func (f *frontOfLine) readFront(ctx context.Context, c *ops.Conn, names []string, known map[string]*Leader) (leader, successor *Leader, _ error) {
	for _, name := range names {
		l := known[name]
		if l == nil {
			node := ops.Join(f.path, name)
			data, stat, err := c.Get(ctx, node)
			switch {
			case errors.Is(err, ops.ErrNoNode):
				continue // this candidate has just left
			case errors.Is(err, ops.ErrNoAuth) && leader != nil:
				return leader, nil, nil
			case err != nil:
				return nil, nil, err
			}
			l = newLeader(node, data, stat)
		}

		if leader != nil {
			return leader, l, nil
		}
		leader = l
	}
	return leader, nil, nil
}

// isSameCandidate reports whether one candidate has created both of the named znodes.
func isSameCandidate(a, b string) bool {
	first, _ := recipelayout.ParseContender(a)
	second, _ := recipelayout.ParseContender(b)
	return first.ClientID == second.ClientID
}

func sameLeader(a, b *Leader) bool { return a == b || (a != nil && b != nil && *a == *b) }
