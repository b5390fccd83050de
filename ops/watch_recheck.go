package ops

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// A server drops a watch event if the client may not read the znode at that moment. The watch is used up, so
// its owner would wait forever, even after the ACL is repaired. Each session therefore compares its watched
// znodes with the servers' state from time to time, and delivers the missing events itself.

const (
	// recheckInterval is the time between two comparisons, before jitter.
	recheckInterval = 48 * time.Second
	// maxRechecks limits the requests of one comparison. A session with more watches checks a random sample.
	maxRechecks = 60
)

// recheckWatchesPeriodically runs until the session ends.
func (c *Conn) recheckWatchesPeriodically() {
	for await.Sleep(c.ctx, await.Jitter(recheckInterval)) {
		c.recheckWatches()
	}
}

func (c *Conn) recheckWatches() {
	t := &c.watches
	for key, watchers := range t.sample(maxRechecks) {
		// A real event arrives before this reply, and finish then ignores the watcher.
		stat, exists, err := c.Exists(c.ctx, watchers[0].path)
		switch denied := errors.Is(err, ErrNoAuth); {
		case denied && key.kind == existsWatch:
			exists = true
		case denied: // keep the watch, so that a temporary mistake does not stop a service
			if c.cfg.OnMessage != nil {
				c.cfg.OnMessage("not authorized to read " + watchers[0].path + " any more; waiting until its ACL allows it")
			}
			t.reportDenial(key, watchers, err)
			continue
		case err != nil:
			return
		}

		t.mu.Lock()
		for _, w := range watchers {
			if event := missedEvent(key.kind, w.zxid, stat, exists); event != "" {
				t.finish(key, w, Event{Type: event})
			}
		}
		t.mu.Unlock()
	}
}

// reportDenial fails the watches whose owners block other processes while they wait.
func (t *watchTable) reportDenial(key watchKey, watchers []*watcher, denial error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range watchers {
		if session.ReportsDenial(w.ctx) {
			t.finish(key, w, Event{Err: denial})
		}
	}
}

// sample returns the watchers of up to n znodes.
func (t *watchTable) sample(n int) map[watchKey][]*watcher {
	t.mu.Lock()
	defer t.mu.Unlock()
	chosen := make(map[watchKey][]*watcher)
	for key, watchers := range t.watchers { // the iteration starts at a random key
		if len(chosen) == n {
			break
		}
		chosen[key] = slices.Collect(maps.Keys(watchers))
	}
	return chosen
}

// missedEvent returns the type of the event that a watch set at zxid should have received, or "".
func missedEvent(kind watchKind, zxid int64, now Stat, exists bool) string {
	switch {
	case kind == existsWatch && exists:
		return "created"
	case kind != existsWatch && (!exists || now.Czxid > zxid):
		return "deleted"
	case kind == dataWatch && now.Mzxid > zxid:
		return "changed"
	case kind == childWatch && now.Pzxid > zxid:
		return "children"
	}
	return ""
}
