package watch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Since 3.8.4 and 3.9.2, servers send no events for znodes that the session may not read, and ACL changes
// never trigger events. The Watcher therefore polls: soon after a change, and with exponential backoff while
// nothing changes. In a large tree, most znodes are polled in rotation instead, so that the cost does not depend
// on the size of the tree.
//
// Servers without persistent watches withhold no events, but a denied read sets no watch. There, the Watcher polls
// only the unreadable znodes, and changes to the others do not reset the backoff.
const (
	minPollInterval = 2 * time.Second
	maxPollInterval = time.Minute
	maxPollRate     = 20 << 10 // maximum average rate of these reads, in bytes per second
	statBytes       = 200      // estimated reply size without the value
	smallTree       = 20       // up to this many znodes, every poll reads all of them
	rotationSize    = 60       // znodes of a larger tree that are polled per maxPollInterval
	topParents      = 10       // this many of them are always the parents nearest to the root
)

// pollSchedule determines when to poll next.
type pollSchedule struct {
	next      time.Time
	notBefore time.Time     // earliest time that maxPollRate allows
	interval  time.Duration // current interval between polls

	rotation []string  // the znodes that the current rotation has yet to poll
	rotateAt time.Time // when the rotation may continue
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
	s.next = now.Add(s.interval)
	if s.rotateAt.After(now) && s.rotateAt.Before(s.next) {
		s.next = s.rotateAt
	}
	s.next = laterOf(s.next, s.notBefore)
}

// recordChange brings the next poll forward, because more changes may follow, some without an event.
func (s *pollSchedule) recordChange() {
	s.interval = 0
	if soon := laterOf(time.Now().Add(minPollInterval), s.notBefore); soon.Before(s.next) {
		s.next = soon
	}
}

// rotate returns the znodes whose turn it is. Parents come first, because one read of a parent reveals the
// creation or deletion of any child.
func (s *pollSchedule) rotate(nodes map[string]*cacheEntry) (paths []string) {
	if s.rotateAt.IsZero() { // the whole tree has just been read
		s.rotateAt = time.Now().Add(maxPollInterval - minPollInterval)
	}
	if time.Now().Before(s.rotateAt) {
		return nil
	}

	s.rotateAt = time.Now().Add(maxPollInterval)
	if len(s.rotation) == 0 {
		s.rotation = slices.SortedFunc(maps.Keys(nodes), func(a, b string) int {
			return cmp.Or(len(nodes[b].cachedChildren)-len(nodes[a].cachedChildren), cmp.Compare(a, b))
		})
	}

	for p, n := range nodes { // a recursive ACL mistake usually starts near the root
		if len(n.cachedChildren) > 0 && nodes[ops.Parent(p)] != nil {
			paths = append(paths, p)
		}
	}
	slices.SortFunc(paths, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })

	for paths = paths[:min(len(paths), topParents)]; len(s.rotation) > 0 && len(paths) < rotationSize; s.rotation = s.rotation[1:] {
		if nodes[s.rotation[0]] != nil {
			paths = append(paths, s.rotation[0])
		}
	}
	return paths
}

func laterOf(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// needsPolls reports whether the servers may withhold the event of a change, so that only a poll would find it.
func (w *Watcher) needsPolls() bool { return w.tail.Stays() || len(w.denied) > 0 }

// awaitNotices waits for watch notifications. If the next poll is due first, it polls instead, and returns a
// Notice with zero counts for each znode that changed without a watch event.
func (w *Watcher) awaitNotices(ctx context.Context) ([]ops.Notice, ops.Mark, error) {
	if w.needsPolls() {
		timed, cancel := context.WithDeadline(ctx, w.polls.next)
		err := w.tail.Wait(timed)
		cancel()
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			silent, err := w.poll(ctx)
			return silent, w.reportedUpTo, err
		}
	}

	pause := w.opts.Pause
	if w.opts.Settle > 0 {
		pause = 0
	}
	notices, seen, err := w.tail.Take(ctx, pause)
	if w.tail.Stays() {
		w.polls.recordChange()
	}
	return notices, seen, err
}

// poll checks the znodes that are due, and schedules the next poll.
func (w *Watcher) poll(ctx context.Context) ([]ops.Notice, error) {
	always := w.alwaysPolled()
	paths := slices.Collect(maps.Keys(always))
	schedule := w.polls // a copy, so that an interrupted poll does not cost znodes their turn
	if w.tail.Stays() && len(w.nodes) > smallTree && !w.opts.NoRotation {
		paths = append(paths, schedule.rotate(w.nodes)...)
	}

	silent, err := w.pollChanges(ctx, toSet(paths))
	if err == nil {
		w.polls = schedule
	}

	w.polls.recordPoll(always)
	if len(silent) > 0 {
		w.polls.recordChange()
	}
	return silent, err
}

// alwaysPolled returns the znodes that every poll reads.
func (w *Watcher) alwaysPolled() map[string]*cacheEntry {
	always := make(map[string]*cacheEntry)
	for p := range w.denied {
		always[p] = w.nodes[p]
	}
	if !w.tail.Stays() {
		return always
	}

	if len(w.nodes) <= smallTree {
		maps.Copy(always, w.nodes)
	}
	for p := range w.miscounted {
		always[p] = w.nodes[p]
	}
	for _, p := range w.opts.Paths {
		always[p] = cmp.Or(w.nodes[p], &cacheEntry{})
	}
	return always
}
