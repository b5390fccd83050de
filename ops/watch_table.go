package ops

import (
	"context"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
)

// watchKind distinguishes data, exists and child watches, which a setWatches request lists separately.
type watchKind int

const (
	dataWatch watchKind = iota
	existsWatch
	childWatch
)

// eventKinds maps each event type to its name and the kinds of watch that it triggers.
var eventKinds = map[wire.EventType]struct {
	name string
	ends []watchKind
}{
	wire.EventNodeCreated:         {"created", []watchKind{existsWatch}},
	wire.EventNodeDataChanged:     {"changed", []watchKind{existsWatch, dataWatch}},
	wire.EventNodeChildrenChanged: {"children", []watchKind{childWatch}},
	wire.EventNodeDeleted:         {"deleted", []watchKind{existsWatch, dataWatch, childWatch}},
}

// watcher is one caller's one-time watch.
type watcher struct {
	ctx            context.Context
	path, fullPath string // without and with the chroot
	events         chan Event
	stop           func() bool // stops ctx from cancelling the watch
	added          bool        // already registered in a watchTable
	zxid           int64       // the latest transaction that the session had seen when the watch was set
}

type watchKey struct {
	fullPath string
	kind     watchKind
}

// watchTable holds the one-time watches of a session. go-zookeeper's own table is not used, because the
// library can neither remove a watch nor retry a throttled setWatches request.
type watchTable struct {
	mu         sync.Mutex
	watchers   map[watchKey]map[*watcher]bool
	sessionErr error
}

// add registers w if the reply code shows that the server has set a watch.
func (t *watchTable) add(w *watcher, op wire.Op, code wire.Code, zxid int64) {
	key := watchKey{w.fullPath, dataWatch}
	switch {
	case op == wire.OpExists && code == wire.CodeNoNode:
		key.kind = existsWatch
	case code != wire.CodeOK:
		return
	case op == wire.OpGetChildren2:
		key.kind = childWatch
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	// A pipelined read is retried with its transaction, but w.events can hold only one event.
	if w.added {
		return
	}

	w.added, w.zxid = true, zxid
	if t.sessionErr != nil {
		w.events <- Event{Path: w.path, Err: t.sessionErr}
		return
	}

	if t.watchers == nil {
		t.watchers = make(map[watchKey]map[*watcher]bool)
	}
	if t.watchers[key] == nil {
		t.watchers[key] = make(map[*watcher]bool)
	}
	t.watchers[key][w] = true

	w.stop = context.AfterFunc(w.ctx, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.finish(key, w, Event{Err: context.Cause(w.ctx)})
	})
}

// finish removes w and delivers e, unless w has already fired. The caller must hold t.mu.
func (t *watchTable) finish(key watchKey, w *watcher, e Event) {
	if !t.watchers[key][w] {
		return
	}
	delete(t.watchers[key], w)
	if len(t.watchers[key]) == 0 {
		delete(t.watchers, key)
	}
	w.stop()
	e.Path = w.path
	w.events <- e
}

// fire delivers a watch event to the watchers that it triggers.
func (t *watchTable) fire(e wire.WatcherEvent) {
	t.mu.Lock()
	defer t.mu.Unlock()
	event := eventKinds[e.Type]
	for _, kind := range event.ends {
		key := watchKey{e.Path, kind}
		for w := range t.watchers[key] {
			t.finish(key, w, Event{Type: event.name})
		}
	}
}

// cancelAll cancels all watches with err, the reason why the session is over.
func (t *watchTable) cancelAll(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sessionErr = err
	for key, watchers := range t.watchers {
		for w := range watchers {
			t.finish(key, w, Event{Err: err})
		}
	}
}

// setWatchesRequests returns the setWatches requests that restore all watches on a new connection. Each is at most
// about limit bytes long. The server then reports changes with a zxid greater than since.
func (t *watchTable) setWatchesRequests(since int64, limit int) []*wire.SetWatches {
	t.mu.Lock()
	defer t.mu.Unlock()

	var all []*wire.SetWatches
	room := 0
	for key := range t.watchers {
		size := 4 + len(key.fullPath)
		if size > room {
			// Apache ZooKeeper does not accept null for a list.
			all = append(all, &wire.SetWatches{RelativeZxid: since, Data: []string{}, Exist: []string{}, Child: []string{}})
			room = limit
		}

		room -= size
		switch r := all[len(all)-1]; key.kind {
		case dataWatch:
			r.Data = append(r.Data, key.fullPath)
		case existsWatch:
			r.Exist = append(r.Exist, key.fullPath)
		case childWatch:
			r.Child = append(r.Child, key.fullPath)
		}
	}
	return all
}
