package recipes

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Queued describes a client that holds a lock or is waiting for it.
type Queued struct {
	Node   string   // the path of the client's first znode
	Also   []string // the paths of the extra znodes that the client created for other libraries; see [Layout]
	Who    string   // the client's name, taken from the znode data
	Asked  bool     // whether the client was asked to release the lock; see [Ask]
	Shared bool     // whether the client is a [Reader]
	First  bool     // whether the client holds the lock
	Stat   ops.Stat // the stat of Node
}

// Contenders returns the holders and waiters of the lock at path, in queue order. Clients that leave during
// the call are omitted. The result is empty if the path does not exist.
func Contenders(ctx context.Context, c *ops.Conn, path string) ([]Queued, error) {
	names, err := c.FreshChildren(ctx, path)
	if errors.Is(err, ops.ErrNoNode) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	line, err := parseContenders(path, names)
	if err != nil {
		return nil, err
	}

	nodes := make([]string, len(line))
	for i, q := range line {
		nodes[i] = ops.Join(path, q.Name)
	}

	found, err := c.ReadAll(ctx, nodes, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}

	var queue []Queued
	var clients recipelayout.LockQueue // the first remaining znode of each client
	at := make(map[string]int)         // maps a client ID to its index in queue
	for i, f := range found {
		switch at, known := at[line[i].ClientID]; {
		case errors.Is(f.Err, ops.ErrNoNode):
			continue
		case f.Err != nil:
			return nil, &ops.Error{Op: "get", Path: nodes[i], Err: f.Err}
		case known:
			queue[at].Also = append(queue[at].Also, nodes[i])
			_, revocationRequested := recipelayout.ParseRevocation(f.Data)
			queue[at].Asked = queue[at].Asked || revocationRequested
			continue
		}

		q := Queued{Node: nodes[i], Shared: line[i].IsReader(), Stat: f.Stat}
		q.Who, q.Asked = recipelayout.ParseRevocation(f.Data)
		at[line[i].ClientID] = len(queue)
		queue = append(queue, q)
		clients = append(clients, line[i])
	}

	for i := range clients.Holders() {
		queue[i].First = true
	}
	return queue, nil
}

// InLine returns the names of the lock znodes among the children of path, in queue order. It fails with
// [ErrBadLock] if the sequence numbers have overflowed.
func InLine(path string, children []string) ([]string, error) {
	queue, err := parseContenders(path, children)
	return queue.Names(), err
}
