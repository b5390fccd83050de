package election

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// ErrResign is the cause with which a [Term] context is canceled when the leader is asked to resign.
var ErrResign = errors.New("asked to resign")

// Leader is the leader of an election.
type Leader struct {
	ID    string `json:"id"`
	Fence int64  `json:"fence"` // the fencing token; see [recipes.Held.Fence]
	Node  string `json:"node"`  // the path of the leader's znode
}

// Current returns the current leader of the election at path, or nil if there are no candidates.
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
			continue // this candidate has just left, so the next one is the leader
		}
		if err != nil {
			return nil, err
		}
		return newLeader(node, data, stat), nil
	}
	return nil, nil
}

// newLeader builds a Leader from the first candidate's znode. If the znode has no data, the ID comes from its
// name: Solr and ZooKeeper's own recipe name their znodes SESSION-ID-n_SEQ.
func newLeader(node string, data []byte, stat ops.Stat) *Leader {
	name := ops.Base(node)
	if stem, _, found := strings.Cut(name, "-n_"); found {
		session, id, _ := strings.Cut(strings.TrimPrefix(stem, "-"), "-")
		if id != "" && strings.Trim(session, "0123456789") == "" {
			name = id
		}
	}
	return &Leader{cmp.Or(candidateID(data), name), stat.Czxid, node}
}

// candidateID returns the candidate's name, which is the first line of the znode data. A second line may hold a
// revocation request from [recipes.Ask].
func candidateID(data []byte) string {
	id, _, _ := strings.Cut(string(data), "\n")
	return id
}

// ackTimeout limits the wait for a leader to confirm a request to resign.
var ackTimeout = 3 * time.Second

var errAckTimeout = errors.New("the leader did not acknowledge the request to resign")

// Resign asks a leader to resign, and blocks until the leader has stopped its work and stepped down. If try
// is set, it fails with [recipes.ErrBusy] instead of blocking.
//
// If now is set, Resign deletes the znode of a leader that does not acknowledge the request within 3 seconds.
// Curator's LeaderLatch never acknowledges. The old leader then notices the loss only after its successor has
// taken over. If both now and try are set, Resign deletes the znode without asking.
//
// Resign does nothing if l is nil, as [Current] returns for an empty election. A leader must not call Resign for
// itself. It steps down by returning from the function passed to [Run], or by calling [recipes.Held.Release].
func Resign(ctx context.Context, c *ops.Conn, l *Leader, now, try bool) error {
	if l == nil {
		return nil
	}
	if !now {
		return l.requestResignation(ctx, c, try, false)
	}

	if !try {
		asking, cancel := await.WithOptionalTimeout(ctx, ackTimeout, errAckTimeout)
		err := l.requestResignation(asking, c, false, true)
		cancel()
		if err == nil {
			return l.requestResignation(ctx, c, false, false)
		}
		if !errors.Is(err, errAckTimeout) {
			return err
		}
	}

	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		err := removeLeader(ctx, c, l)
		return err == nil || errors.Is(err, ops.ErrNoNode), nil, err
	})
}

// requestResignation asks the leader to resign and blocks until its znode is deleted. If untilAck is set, it also returns
// once the leader has acknowledged the request.
//
// The first write to the znode is the request, and the second is the acknowledgment. A request from
// [recipes.Ask] appends a line to the data, whereas the acknowledgment contains only the name.
func (l *Leader) requestResignation(ctx context.Context, c *ops.Conn, try, untilAck bool) error {
	return reread.Until(ctx, try, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		data, stat, change, err := c.GetW(ctx, l.Node)
		if err == nil && stat.Version == 0 {
			_, err = c.Set(ctx, l.Node, []byte(candidateID(data)), 0)
		}
		if errors.Is(err, ops.ErrBadVersion) {
			err = nil // another client has already asked
		}
		answered := untilAck && err == nil && stat.Version > 1 && !bytes.ContainsRune(data, '\n')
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

// Term returns a context for the work of the leader that owns node. The context is canceled with cause
// ErrResign when the leader is asked to resign. If the znode is deleted or can no longer be watched, the cause
// matches [runner.ErrNoLease]. The caller must call the returned function, which also cancels the context.
//
// Derive ctx from [recipes.Held.Context]. A leader that is cut off from the servers receives no events, so only
// its lease can stop the work before a successor is elected:
//
//	term, stop := election.Term(held.Context(ctx), conn, held.Node())
//	defer stop()
func Term(ctx context.Context, c *ops.Conn, node string) (context.Context, func()) {
	term, end := context.WithCancelCause(ctx)
	listening, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { // exits when listening is canceled, or the znode or the session is gone
		defer close(done)

		var data []byte
		var stat ops.Stat
		err := reread.Until(listening, false, func(ctx context.Context, _ ops.Event) (asked bool, change <-chan ops.Event, err error) {
			data, stat, change, err = c.GetW(ctx, node)
			return err == nil && stat.Version > 0, change, err
		})

		if errors.Is(err, ops.ErrNoNode) {
			err = lease.ErrDeleted
		}
		if err != nil && listening.Err() == nil {
			end(fmt.Errorf("%w: %w", runner.ErrNoLease, err))
		}
		if err == nil {
			end(ErrResign)
			// Acknowledge the request, so that Resign does not forcibly delete the znode.
			_, _ = c.Set(listening, node, []byte(candidateID(data)), stat.Version)
		}
	}()

	return term, func() {
		end(nil)
		stop()
		<-done
	}
}
