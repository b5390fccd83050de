package holding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// positionReader returns a session's current position, which is zero if the session is not waiting.
//
// Every waiter in a fleet may poll its position, so the number of requests must not grow with the wait queue. A
// reader therefore rereads only after a client has come or gone, and then only the znodes' names and one holder.
type positionReader func(context.Context) (position, error)

// followLock returns a reader for the session's position at a lock or an election.
func followLock(conn *ops.Conn, path string) positionReader {
	queue := waitQueue{conn: conn, dir: path}

	return waitreason.OnChange(conn, []string{path}, func(ctx context.Context, _ []ops.Stat) (position, error) {
		ahead, isQueued, err := queue.znodesAhead(ctx)
		if err != nil || !isQueued || !isBlocked(queue.own, ahead) {
			return position{}, err
		}
		return behindHolder(ctx, conn, position{path: path, place: countClients(ahead)}, path, ahead)
	})
}

// followSemaphore returns a reader for the session's position among the waiters of a semaphore.
func followSemaphore(conn *ops.Conn, path string) positionReader {
	queue := waitQueue{conn: conn, dir: ops.Join(path, recipelayout.PermitWaiters)}
	permits := ops.Join(path, recipelayout.Permits)

	return waitreason.OnChange(conn, []string{queue.dir, permits}, func(ctx context.Context, _ []ops.Stat) (position, error) {
		ahead, isQueued, err := queue.znodesAhead(ctx)
		if err != nil || !isQueued {
			return position{}, err
		}

		holders, err := listInOrder(ctx, conn, permits)
		if err != nil {
			return position{}, err
		}
		return behindHolder(ctx, conn, position{path: path, place: countClients(ahead) + 1}, permits, holders)
	})
}

// behindHolder completes p with the first of the named znodes in dir that still exists. It returns the zero position
// if there is none, or if the znode is the session's own.
func behindHolder(ctx context.Context, conn *ops.Conn, p position, dir string, names []string) (position, error) {
	for _, name := range names {
		data, stat, err := conn.Get(ctx, ops.Join(dir, name))
		if errors.Is(err, ops.ErrNoNode) {
			continue
		}
		if err != nil || stat.EphemeralOwner == conn.SessionID() {
			return position{}, err
		}

		who, _ := recipelayout.ParseRevocation(data)
		p.holder = cmp.Or(strings.TrimSpace(who), fmt.Sprintf("session 0x%x", uint64(stat.EphemeralOwner)))
		p.holderArrived = stat.Created()
		return p, nil
	}
	return position{}, nil
}

// waitQueue locates a session among the lock znodes in dir.
type waitQueue struct {
	conn *ops.Conn
	dir  string
	own  string // the name of the session's first znode, once it has been found
}

// znodesAhead returns the names of the znodes that precede the session's own, in queue order.
func (q *waitQueue) znodesAhead(ctx context.Context) (names []string, isQueued bool, err error) {
	names, err = listInOrder(ctx, q.conn, q.dir)
	if err != nil {
		return nil, false, err
	}

	if !slices.Contains(names, q.own) {
		if q.own, err = q.findOwn(ctx); err != nil {
			return nil, false, err
		}
	}

	i := slices.Index(names, q.own)
	if i < 0 {
		return nil, false, nil
	}
	return names[:i], true, nil
}

// findOwn returns the name of the session's first znode, or "". It reads every znode, because a name does not reveal
// its owner.
func (q *waitQueue) findOwn(ctx context.Context) (string, error) {
	clients, err := recipes.Contenders(ctx, q.conn, q.dir)
	if err != nil {
		return "", err
	}

	for _, client := range clients {
		if client.Stat.EphemeralOwner == q.conn.SessionID() {
			return ops.Base(client.Node), nil
		}
	}
	return "", nil
}

// listInOrder returns the names of the lock znodes in dir, in queue order. A missing dir has none.
func listInOrder(ctx context.Context, conn *ops.Conn, dir string) ([]string, error) {
	names, _, err := conn.Children(ctx, dir)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return nil, err
	}
	return recipes.InLine(dir, names)
}

// isBlocked reports whether the znode named own has to wait for one of those ahead. Readers do not wait for each other.
func isBlocked(own string, ahead []string) bool {
	return slices.ContainsFunc(ahead, func(other string) bool { return !isReader(own) || !isReader(other) })
}

func isReader(name string) bool {
	mark, _, _ := recipelayout.SplitLockName(name)
	return recipelayout.IsReader(mark)
}

// countClients returns the number of clients that created the named lock znodes. A client may have one znode for
// each library that shares the lock.
func countClients(names []string) int {
	clients := make(map[string]bool)
	for _, name := range names {
		mark, number, _ := recipelayout.SplitLockName(name)
		clients[recipelayout.ContenderID(name, mark, number)] = true
	}
	return len(clients)
}
