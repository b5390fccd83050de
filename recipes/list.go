package recipes

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Queued is a client in a queue.
type Queued struct {
	Node   string   // the path of its first znode
	Also   []string // the paths of its other znodes
	Who    string   // its name: the data of the znode
	Asked  bool     // it was asked to release what it holds: see [Ask]
	Shared bool     // it is a [Reader]
	First  bool     // it waits for no other client, so it holds the lock
	Stat   ops.Stat // of its first znode
}

// Contenders returns the clients in the queue at path, the first one first, without those that leave during the
// call. It returns none if the path does not exist.
func Contenders(ctx context.Context, c *ops.Conn, path string) ([]Queued, error) {
	names, err := c.FreshChildren(ctx, path)
	if errors.Is(err, ops.ErrNoNode) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	line, err := contenders(path, names)
	if err != nil {
		return nil, err
	}
	nodes := make([]string, len(line))
	for i, q := range line {
		nodes[i] = ops.Join(path, q.name)
	}
	found, err := c.ReadAll(ctx, nodes, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}
	var queue []Queued
	at := make(map[string]int)       // index in queue by party
	readers, writers := false, false // before the next one
	for i, f := range found {
		switch at, known := at[line[i].party]; {
		case errors.Is(f.Err, ops.ErrNoNode):
			continue
		case f.Err != nil:
			return nil, &ops.Error{Op: "get", Path: nodes[i], Err: f.Err}
		case known:
			queue[at].Also = append(queue[at].Also, nodes[i])
			_, yes := recipelayout.Asked(f.Data)
			queue[at].Asked = queue[at].Asked || yes
			continue
		}
		q := Queued{Node: nodes[i], Shared: line[i].shared(), Stat: f.Stat}
		q.Who, q.Asked = recipelayout.Asked(f.Data)
		q.First = !writers && (q.Shared || !readers)
		readers, writers = readers || q.Shared, writers || !q.Shared
		at[line[i].party] = len(queue)
		queue = append(queue, q)
	}
	return queue, nil
}

// InLine returns the queued znodes among the children of path, the first one first. It fails with [ErrBadLock]
// if their order is lost.
func InLine(path string, children []string) ([]string, error) {
	queue, err := contenders(path, children)
	names := make([]string, len(queue))
	for i, q := range queue {
		names[i] = q.name
	}
	return names, err
}
