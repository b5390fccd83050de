package ops

import (
	"context"
	"sync"

	"github.com/zooctl/zooctl/ops/wire"
)

// watchKind distinguishes data, exists and child watches, which a setWatches request lists separately.
type watchKind int

const (
	onData watchKind = iota
	onCreation
	onChildren
)

// eventKinds maps each event type to its name and the kinds of watch that it triggers.
var eventKinds = map[wire.EventType]struct {
	name string
	ends []watchKind
}{
	wire.EventNodeCreated:         {"created", []watchKind{onCreation}},
	wire.EventNodeDataChanged:     {"changed", []watchKind{onCreation, onData}},
	wire.EventNodeChildrenChanged: {"children", []watchKind{onChildren}},
	wire.EventNodeDeleted:         {"deleted", []watchKind{onCreation, onData, onChildren}},
}

// watcher is one caller's one-time watch.
type watcher struct {
	ctx        context.Context
	path, full string // without and with the chroot
	events     chan Event
	stop       func() bool // stops ctx from cancelling the watch
	added      bool        // already registered in a watchTable
}

type watchKey struct {
	full string
	kind watchKind
}

// watchTable holds the one-time watches of a session. go-zookeeper's own table is not used, because the
// library can neither remove a watch nor retry a throttled setWatches request.
type watchTable struct {
	mu    sync.Mutex
	all   map[watchKey]map[*watcher]bool
	ended error
}

// add registers w if the reply code shows that the server has set a watch.
func (t *watchTable) add(w *watcher, op wire.Op, code wire.Code) {
	key := watchKey{w.full, onData}
	switch {
	case op == wire.OpExists && code == wire.CodeNoNode:
		key.kind = onCreation
	case code != wire.CodeOK:
		return
	case op == wire.OpGetChildren2:
		key.kind = onChildren
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if w.added { // a pipelined read is retried with its transaction, but w.events can hold only one event
		return
	}
	w.added = true
	if t.ended != nil {
		w.events <- Event{Path: w.path, Err: t.ended}
		return
	}
	if t.all == nil {
		t.all = make(map[watchKey]map[*watcher]bool)
	}
	if t.all[key] == nil {
		t.all[key] = make(map[*watcher]bool)
	}
	t.all[key][w] = true
	w.stop = context.AfterFunc(w.ctx, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.finish(key, w, Event{Err: context.Cause(w.ctx)})
	})
}

// finish removes w and delivers e, unless w has already fired. The caller must hold t.mu.
func (t *watchTable) finish(key watchKey, w *watcher, e Event) {
	if !t.all[key][w] {
		return
	}
	delete(t.all[key], w)
	if len(t.all[key]) == 0 {
		delete(t.all, key)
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
		for w := range t.all[key] {
			t.finish(key, w, Event{Type: event.name})
		}
	}
}

// end cancels all watches with err, the reason why the session is over.
func (t *watchTable) end(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = err
	for key, watchers := range t.all {
		for w := range watchers {
			t.finish(key, w, Event{Err: err})
		}
	}
}

// requests returns the setWatches requests that restore all watches on a new connection. Each is at most
// about limit bytes long. The server then reports changes with a zxid greater than since.
func (t *watchTable) requests(since int64, limit int) []*wire.SetWatches {
	t.mu.Lock()
	defer t.mu.Unlock()
	var all []*wire.SetWatches
	room := 0
	for key := range t.all {
		size := 4 + len(key.full)
		if size > room {
			// Apache ZooKeeper does not accept null for a list.
			all = append(all, &wire.SetWatches{RelativeZxid: since, Data: []string{}, Exist: []string{}, Child: []string{}})
			room = limit
		}
		room -= size
		switch r := all[len(all)-1]; key.kind {
		case onData:
			r.Data = append(r.Data, key.full)
		case onCreation:
			r.Exist = append(r.Exist, key.full)
		case onChildren:
			r.Child = append(r.Child, key.full)
		}
	}
	return all
}
