package watch

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Since 3.8.4 and 3.9.2, servers send no events for znodes that the session may not read, and ACL changes
// never trigger events. The Watcher therefore polls all watched znodes: soon after a change, and with
// exponential backoff while nothing changes.
const (
	minPollInterval = 2 * time.Second
	maxPollInterval = time.Minute
	maxPollRate     = 20 << 10 // maximum average rate of these reads, in bytes per second
	statBytes       = 200      // estimated reply size without the value
)

// pollSchedule determines when to poll next.
type pollSchedule struct {
	next      time.Time
	notBefore time.Time     // earliest time that maxPollRate allows
	interval  time.Duration // current interval between polls
}

// recordPoll schedules the next poll after nodes have been read.
func (s *pollSchedule) recordPoll(nodes map[string]*cacheEntry) {
	bytes := 0
	for _, n := range nodes {
		bytes += statBytes + int(n.stat.DataLength)
	}
	now := time.Now()
	s.interval = min(max(2*s.interval, minPollInterval), maxPollInterval)
	s.notBefore = now.Add(time.Duration(bytes) * time.Second / maxPollRate)
	s.next = laterOf(now.Add(s.interval), s.notBefore)
}

// recordChange brings the next poll forward, because more changes may follow, some without an event.
func (s *pollSchedule) recordChange() {
	s.interval = 0
	if soon := laterOf(time.Now().Add(minPollInterval), s.notBefore); soon.Before(s.next) {
		s.next = soon
	}
}

func laterOf(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// awaitNotices waits for watch notifications. If the next poll is due first, it polls instead, and returns a
// Notice with zero counts for each znode that changed without a watch event.
func (w *Watcher) awaitNotices(ctx context.Context) ([]ops.Notice, ops.Mark, error) {
	if w.tail.Stays() { // servers too old for persistent watches never withhold events, so they need no polling
		timed, cancel := context.WithDeadline(ctx, w.polls.next)
		err := w.tail.Wait(timed)
		cancel()
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			silent, err := w.pollChanges(ctx)
			w.polls.recordPoll(w.nodes)
			if len(silent) > 0 {
				w.polls.recordChange()
			}
			return silent, w.reportedUpTo, err
		}
	}
	pause := w.opts.Pause
	if w.opts.Settle > 0 {
		pause = 0
	}
	notices, seen, err := w.tail.Take(ctx, pause)
	w.polls.recordChange()
	return notices, seen, err
}

// pollChanges reads every watched znode without its value, and returns those that have changed without a pending
// notice.
func (w *Watcher) pollChanges(ctx context.Context) (silent []ops.Notice, err error) {
	paths := slices.AppendSeq(make([]string, 0, len(w.nodes)+len(w.opts.Paths)), maps.Keys(w.nodes))
	for _, p := range w.opts.Paths {
		if w.nodes[p] == nil {
			paths = append(paths, p)
		}
	}
	for len(paths) > 0 {
		some := paths[:min(len(paths), pathsPerRead)]
		paths = paths[len(some):]
		found, err := w.tail.Read(ctx, some, ops.Want{Stat: true, Children: true})
		if err != nil {
			return nil, err
		}
		for i, f := range found {
			p := some[i]
			if w.differsFromCache(p, f) && w.tail.Pending(p) == (ops.Notice{Path: p}) {
				silent = append(silent, ops.Notice{Path: p})
			}
			if !w.opts.Recursive {
				continue
			}
			for _, name := range f.Children {
				if child := ops.Join(p, name); w.nodes[child] == nil && w.selection.tracks(child) {
					paths = append(paths, child)
				}
			}
		}
	}
	return silent, nil
}

// differsFromCache reports whether the znode at path has changed since it was read.
func (w *Watcher) differsFromCache(path string, f ops.Found) bool {
	n := w.nodes[path]
	switch {
	case errors.Is(f.Err, ops.ErrNoNode):
		return n != nil
	case f.Err != nil:
		return n == nil || !n.denied
	}
	return n == nil || n.denied || !n.isSameZnode(f.Stat) || n.stat.Mzxid != f.Stat.Mzxid || (!w.opts.Recursive && n.stat.Cversion != f.Stat.Cversion)
}
