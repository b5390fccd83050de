package zkcli

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// watch is an active watch.
type watch struct {
	kind byte            // the matching removewatches flag: c, d, p or r
	ctx  context.Context // done once the watch has finished or was removed
	stop context.CancelFunc

	// Only one-shot watches have these fields.
	probes   chan chan bool // see isPending
	deletion *sync.Once     // shared by a znode's watches, since zkCli.sh reports a deletion only once
}

func (w watch) isDone() bool { return w.ctx.Err() != nil }

// isPending reports whether w is a one-shot watch whose event has not arrived. It asks the watch's goroutine,
// because isDone is still false while an event waits to be printed.
func (w watch) isPending() bool {
	if w.probes == nil || w.isDone() {
		return false
	}
	reply := make(chan bool)
	select {
	case w.probes <- reply:
		return <-reply
	case <-w.ctx.Done():
		return false
	}
}

// eventNames maps event types to their Java names.
var eventNames = map[string]string{"created": "NodeCreated", "deleted": "NodeDeleted", "changed": "NodeDataChanged", "children": "NodeChildrenChanged"}

// printOnEvent registers a one-shot watch and prints its event in the background. It does nothing if events
// is nil, or if the same watch is already set.
func (c *client) printOnEvent(path string, kind byte, events <-chan ops.Event) {
	if events == nil {
		return
	}

	w := watch{kind: kind, probes: make(chan chan bool), deletion: new(sync.Once)}
	for _, other := range c.watches[path] {
		if !other.isPending() {
			continue
		}
		if other.kind == kind {
			return
		}
		w.deletion = other.deletion
	}

	w = c.registerWatch(path, w)
	c.wg.Go(func() {
		defer w.stop()
		e, ok := w.await(events)
		report := func() { c.printEvent("SyncConnected", eventNames[e.Type], e.Path) }
		if ok && e.Type == "deleted" {
			w.deletion.Do(report)
		} else if ok {
			report()
		}
	})
}

// await answers probes until the event arrives. It reports false if the watch ends without a change.
func (w watch) await(events <-chan ops.Event) (ops.Event, bool) {
	for {
		select {
		case reply := <-w.probes:
			reply <- len(events) == 0
		case e := <-events:
			return e, e.Err == nil && !w.isDone()
		case <-w.ctx.Done():
			return ops.Event{}, false
		}
	}
}

// registerWatch records a watch so that removewatches can cancel it.
func (c *client) registerWatch(path string, w watch) watch {
	w.ctx, w.stop = context.WithCancel(c.sessionCtx)
	c.watches[path] = append(slices.DeleteFunc(c.watches[path], watch.isDone), w)
	return w
}

var errNoPersistentWatches = errtext.New(ops.ErrUnsupported, "the servers do not support persistent watches, which need ZooKeeper 3.6 or ClickHouse Keeper 26.10")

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
	if err == nil && !tail.Stays() {
		err = &ops.Error{Op: "addWatch", Path: path, Err: errNoPersistentWatches}
	}
	if err != nil {
		_ = conn.Close() // the session is unused
		return err
	}

	w := c.registerWatch(path, watch{kind: kind})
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
