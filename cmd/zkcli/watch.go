package zkcli

import (
	"context"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// watch is an active watch.
type watch struct {
	kind byte            // the matching removewatches flag: c, d, p or r
	ctx  context.Context // done once the watch has finished or was removed
	stop context.CancelFunc
}

func (w watch) isDone() bool { return w.ctx.Err() != nil }

// eventNames maps event types to their Java names.
var eventNames = map[string]string{"created": "NodeCreated", "deleted": "NodeDeleted", "changed": "NodeDataChanged", "children": "NodeChildrenChanged"}

// printOnEvent registers a one-shot watch and prints its event in the background. It does nothing if events
// is nil.
func (c *client) printOnEvent(path string, kind byte, events <-chan ops.Event) {
	if events == nil {
		return
	}
	w := c.registerWatch(path, kind)
	c.wg.Go(func() {
		defer w.stop()
		select {
		case e := <-events:
			if e.Err == nil && !w.isDone() {
				c.printEvent("SyncConnected", eventNames[e.Type], e.Path)
			}
		case <-w.ctx.Done():
		}
	})
}

// registerWatch records a watch so that removewatches can cancel it.
func (c *client) registerWatch(path string, kind byte) watch {
	w := watch{kind: kind}
	w.ctx, w.stop = context.WithCancel(c.sessionCtx)
	c.watches[path] = append(slices.DeleteFunc(c.watches[path], watch.isDone), w)
	return w
}

// addWatch prints all changes of a znode or its subtree, using a separate session.
func addWatch(ctx context.Context, c *client, line parsedArgs) error {
	path, kind := line.args[0], byte('r')
	switch strings.ToUpper(line.flags['m']) {
	case "", "PERSISTENT_RECURSIVE":
	case "PERSISTENT":
		kind = 'p'
	default:
		return commandErrorf("-m %s: want PERSISTENT or PERSISTENT_RECURSIVE", line.flags['m'])
	}
	if err := checkPath(path); err != nil {
		return err
	}
	conn, err := c.sessions.Open(ctx)
	if err != nil {
		return err
	}
	tail, err := conn.Tail(context.WithoutCancel(ctx), []string{path}, kind == 'r') // stopped by closing the session
	if err != nil {
		_ = conn.Close() // the session is unused
		return err
	}
	w := c.registerWatch(path, kind)
	c.wg.Go(func() {
		defer func() { _ = conn.Close() }() // the error does not matter, since the session wrote nothing
		defer w.stop()
		for {
			notices, _, err := tail.Take(w.ctx, 0)
			for _, n := range notices {
				c.printChanges(n)
			}
			if err != nil {
				return
			}
		}
	})
	return nil
}

// printChanges prints the events of one znode.
func (c *client) printChanges(n ops.Notice) {
	for _, e := range []struct {
		kind  string
		count int
	}{{"created", n.Created}, {"changed", n.Changed}, {"children", n.Children}, {"deleted", n.Deleted}} {
		for range e.count {
			c.printEvent("SyncConnected", eventNames[e.kind], n.Path)
		}
	}
}

// removalEvents maps each watch kind to the event printed when it is removed.
var removalEvents = map[byte]string{'c': "ChildWatchRemoved", 'd': "DataWatchRemoved", 'p': "PersistentWatchRemoved", 'r': "PersistentWatchRemoved"}

func removeWatches(_ context.Context, c *client, line parsedArgs) error {
	path := line.args[0]
	asked := func(w watch) bool {
		return !w.isDone() && (line.hasFlag(w.kind) || line.hasFlag('a') || (!line.hasFlag('c') && !line.hasFlag('d') && !line.hasFlag('p') && !line.hasFlag('r')))
	}
	if !slices.ContainsFunc(c.watches[path], asked) {
		return commandErrorf("there is no such watch of %s", path)
	}
	c.watches[path] = slices.DeleteFunc(c.watches[path], func(w watch) bool {
		if !asked(w) {
			return false
		}
		w.stop()
		c.printEvent("SyncConnected", removalEvents[w.kind], path)
		return true
	})
	return nil
}
