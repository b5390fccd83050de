package holding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
		if err != nil || !isQueued {
			return position{}, err
		}

		own, _ := recipelayout.ParseContender(queue.own)
		if len(ahead.Blockers(own.IsReader())) == 0 {
			return position{}, nil
		}
		return behindHolder(ctx, conn, position{path: path, place: len(ahead.Clients())}, path, ahead)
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
		return behindHolder(ctx, conn, position{path: path, place: len(ahead.Clients()) + 1}, permits, holders)
	})
}

// behindHolder completes p with the first znode of the queue in dir that still exists. It returns the zero position
// if there is none, or if the znode is the session's own.
func behindHolder(ctx context.Context, conn *ops.Conn, p position, dir string, queue recipelayout.LockQueue) (position, error) {
	for _, name := range queue.Names() {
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

// znodesAhead returns the znodes that precede the session's own, in queue order.
func (q *waitQueue) znodesAhead(ctx context.Context) (_ recipelayout.LockQueue, isQueued bool, _ error) {
	all, err := listInOrder(ctx, q.conn, q.dir)
	if err != nil {
		return nil, false, err
	}

	if all.Index(q.own) < 0 {
		if q.own, err = q.findOwn(ctx); err != nil {
			return nil, false, err
		}
	}

	i := all.Index(q.own)
	if i < 0 {
		return nil, false, nil
	}
	return all[:i], true, nil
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

// listInOrder returns the lock znodes in dir, in queue order. A missing dir has none.
func listInOrder(ctx context.Context, conn *ops.Conn, dir string) (recipelayout.LockQueue, error) {
	names, _, err := conn.Children(ctx, dir)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return nil, err
	}
	return recipelayout.ParseLockQueue(names)
}
