package ops

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/wire"
)

// Event is a change of a watched znode.
type Event struct {
	Type string // "created", "deleted", "changed", "children"
	Path string
	Err  error // set if the watch was cancelled by its context or by the end of the session
}

// GetW is like [Conn.Get], but also sets a watch. The channel receives one event when the znode is changed or
// deleted. The watch survives reconnects, and is cancelled when ctx is done. As with [Conn.ExistsW], the server
// keeps a cancelled watch.
func (c *Conn) GetW(ctx context.Context, path string) ([]byte, Stat, <-chan Event, error) {
	var r wire.GetDataResponse
	events, err := c.watch(ctx, wire.OpGetData, path, &r)
	if err != nil {
		return nil, Stat{}, nil, wrapError("get", path, err)
	}
	return r.Data, statOf(&r.Stat), events, nil
}

// ExistsW is like [Conn.Exists], but also sets a watch. The channel receives one event when the znode is
// created, changed or deleted. The watch is cancelled when ctx is done.
//
// Cancelling a watch frees it only in this process. The server keeps it until it fires or the connection closes,
// so watching many paths that never change uses up server memory.
func (c *Conn) ExistsW(ctx context.Context, path string) (Stat, bool, <-chan Event, error) {
	var s wire.Stat
	events, err := c.watch(ctx, wire.OpExists, path, &s)
	if err != nil && !errors.Is(err, ErrNoNode) {
		return Stat{}, false, nil, wrapError("exists", path, err)
	}
	return statOf(&s), err == nil, events, nil
}

// ChildrenW is like [Conn.Children], but also sets a watch. The channel receives one event when a child is
// created or deleted, or the znode is deleted. The watch is cancelled when ctx is done. As with [Conn.ExistsW],
// the server keeps a cancelled watch.
func (c *Conn) ChildrenW(ctx context.Context, path string) ([]string, Stat, <-chan Event, error) {
	var r childrenAndStat
	events, err := c.watch(ctx, wire.OpGetChildren2, path, &r)
	if err != nil {
		return nil, Stat{}, nil, wrapError("ls", path, err)
	}
	return r.names, statOf(&r.stat), events, nil
}

func (c *Conn) newWatcher(ctx context.Context, path string) *watcher {
	return &watcher{ctx: ctx, path: path, fullPath: addChroot(c.cfg.Chroot, path), events: make(chan Event, 1)}
}

// watch reads a znode into r and sets a watch.
func (c *Conn) watch(ctx context.Context, op wire.Op, path string, r decoder) (<-chan Event, error) {
	if err := CheckPath(path); err != nil {
		return nil, err
	}
	w := c.newWatcher(ctx, path)
	body, err := c.roundTripWithRetry(ctx, request{op: op, path: path, body: &wire.PathWatchRequest{Path: w.fullPath, Watch: true}, watch: w})
	if err != nil {
		return w.events, err
	}
	return w.events, decode(body, r)
}
