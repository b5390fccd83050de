package election

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// ErrResign ends the context of a leader that was asked to resign.
var ErrResign = errors.New("asked to resign")

// Leader is the leader of an election.
type Leader struct {
	ID    string `json:"id"`
	Fence int64  `json:"fence"` // greater than that of every leader before: see [recipes.Held.Fence]
	Node  string `json:"node"`  // the path of its znode
}

// Current returns the leader at path at the time of the call, or nil.
func Current(ctx context.Context, c *ops.Conn, path string) (*Leader, error) {
	names, err := c.FreshChildren(ctx, path)
	if errors.Is(err, ops.ErrNoNode) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	names, err = recipes.InLine(path, names)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		node := ops.Join(path, name)
		data, stat, err := c.Get(ctx, node)
		if errors.Is(err, ops.ErrNoNode) {
			continue // the next one leads now
		}
		if err != nil {
			return nil, err
		}
		return newLeader(node, data, stat), nil
	}
	return nil, nil
}

// newLeader describes the first candidate. Without a value its ID is what its name tells: Solr and ZooKeeper's own
// recipe call their znodes SESSION-ID-n_SEQ.
func newLeader(node string, data []byte, stat ops.Stat) *Leader {
	name := ops.Base(node)
	if stem, _, found := strings.Cut(name, "-n_"); found {
		session, id, _ := strings.Cut(strings.TrimPrefix(stem, "-"), "-")
		if id != "" && strings.Trim(session, "0123456789") == "" {
			name = id
		}
	}
	return &Leader{cmp.Or(idOf(data), name), stat.Czxid, node}
}

// idOf returns the name in the data of a znode: its first line. A second one may ask a holder
// to give up, as [recipes.Ask] does.
func idOf(data []byte) string {
	id, _, _ := strings.Cut(string(data), "\n")
	return id
}

// answerTime limits the wait for a leader to confirm a request to resign.
var answerTime = 3 * time.Second

var errNoAnswer = errors.New("the leader does not answer")

// Resign asks a leader to resign, and returns when its work has ended and it has resigned. With try it fails
// with [recipes.ErrBusy] instead of waiting.
//
// With now it deletes the znode of a leader that does not confirm the request within 3 s. Curator's
// LeaderLatch never confirms. The old leader notices the loss only after the next one leads. With now and try
// it deletes the znode without asking.
func Resign(ctx context.Context, c *ops.Conn, l *Leader, now, try bool) error {
	if !now {
		return l.resign(ctx, c, try, false)
	}
	if !try {
		asking, cancel := await.Within(ctx, answerTime, errNoAnswer)
		err := l.resign(asking, c, false, true)
		cancel()
		if err == nil {
			return l.resign(ctx, c, false, false)
		}
		if !errors.Is(err, errNoAnswer) {
			return err
		}
	}
	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		err := removeLeader(ctx, c, l)
		return err == nil || errors.Is(err, ops.ErrNoNode), nil, err
	})
}

// resign asks the leader to resign and returns when its znode is deleted; with answer also when the leader has
// confirmed the request.
//
// The request is the first change of the znode, the confirmation the second. A request by [recipes.Ask] adds a
// line to the data; the confirmation keeps the name only.
func (l *Leader) resign(ctx context.Context, c *ops.Conn, try, answer bool) error {
	return reread.Until(ctx, try, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		data, stat, change, err := c.GetW(ctx, l.Node)
		if err == nil && stat.Version == 0 {
			_, err = c.Set(ctx, l.Node, []byte(idOf(data)), 0)
		}
		if errors.Is(err, ops.ErrBadVersion) {
			err = nil // another client has already asked
		}
		answered := answer && err == nil && stat.Version > 1 && !bytes.ContainsRune(data, '\n')
		return answered || errors.Is(err, ops.ErrNoNode), change, err
	})
}

// removeLeader deletes all znodes of a leader.
func removeLeader(ctx context.Context, c *ops.Conn, l *Leader) error {
	queue, err := recipes.Contenders(ctx, c, ops.Parent(l.Node))
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(queue, func(q recipes.Queued) bool { return q.Node == l.Node }); i >= 0 {
		return recipes.Break(ctx, c, queue[i])
	}
	return nil
}

// Term returns a context for the work of the leader with the znode node. It ends with the cause ErrResign when
// the leader is asked to resign. The caller must call the returned function, which ends it too.
func Term(ctx context.Context, c *ops.Conn, node string) (context.Context, func()) {
	term, end := context.WithCancelCause(ctx)
	listening, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { // ends with listening, or when the znode or the session is gone
		defer close(done)
		var data []byte
		var stat ops.Stat
		err := reread.Until(listening, false, func(ctx context.Context, _ ops.Event) (asked bool, change <-chan ops.Event, err error) {
			data, stat, change, err = c.GetW(ctx, node)
			return err == nil && stat.Version > 0, change, err
		})
		if err == nil {
			end(ErrResign)
			_, _ = c.Set(listening, node, []byte(idOf(data)), stat.Version) // the confirmation; without it, the znode may be deleted
		}
	}()
	return term, func() {
		end(nil)
		stop()
		<-done
	}
}
