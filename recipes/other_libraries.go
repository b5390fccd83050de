package recipes

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Other client libraries consider only znodes whose names contain a certain marker, such as "-lock-" for
// Curator or "__lock__" for kazoo. A client that does not recognize the holder's znode acquires the lock too.
// This file detects such incompatible clients and warns the user.

// waitsFor reports whether the client that created c would wait for a holder whose znode names end in the
// given markers. shared is true if the holder is a reader.
//
// A znode name does not always identify the exact lock class, so the answer is conservative. For example,
// kazoo's Lock and WriteLock use identical names. waitsFor assumes the more common Lock, which ignores
// readers.
func waitsFor(c recipelayout.Contender, markers []string, shared bool) bool {
	has := func(mark string) bool {
		return slices.ContainsFunc(markers, func(m string) bool { return strings.HasSuffix(m, mark) })
	}

	switch c.Mark {
	case "__lock__":
		return has("__lock__")
	case "__rlock__":
		return has("__lock__") || (shared && has("__rlock__"))
	case "__READ__", "__WRIT__":
		return has("__WRIT__") || (shared && has("__READ__"))
	case "-latch-":
		return has("-latch-")
	case "-lock-", "lock-":
		return has("lock-")
	}
	return true // a zooctl client, or a client that compares only the sequence numbers
}

// isIgnoredBy reports whether the client that owns the znodes in b would take the lock without waiting for
// the client that owns the znodes in a. A client with several znodes uses this package, which waits for every
// client.
func isIgnoredBy(a, b recipelayout.LockQueue) bool {
	var markers []string
	for _, c := range a {
		markers = append(markers, c.Mark)
	}
	return len(b) == 1 && !waitsFor(b[0], markers, a[0].IsReader())
}

// kazooSemaphoreWarning is shown if kazoo's Semaphore uses the same path.
const kazooSemaphoreWarning = "kazoo's Semaphore is in use at this path, and kazoo and zooctl do not count each other's permits: use a different path for each client library"

// incompatibleClientWarning examines the children of a lock or semaphore. It returns a warning if one of them
// belongs to a client that would not wait for a holder of kind k and layout l, and "" otherwise.
func incompatibleClientWarning(path string, children []string, k Kind, l Layout) string {
	if k == Permit {
		if slices.ContainsFunc(children, recipelayout.IsHexUUID) {
			return kazooSemaphoreWarning
		}
		return ""
	}
	if !canBeOverlooked(k, l) {
		return ""
	}

	queue, _ := parseContenders(path, children) // an error is reported by the code that waits for the lock
	size := make(map[string]int)                // number of znodes per client
	for _, c := range queue {
		size[c.ClientID]++
	}

	markers := namePatterns(k, l)
	for _, c := range queue {
		switch {
		case size[c.ClientID] > 1 || waitsFor(c, markers, k == Reader):
		case k == Reader:
			return "kazoo's Lock is in use at this path and does not recognize the shared locks that this --layout creates, so two clients may hold the lock at once; omit --layout, or use kazoo's WriteLock in the other client"
		default:
			return "a candidate that uses another library does not wait for this leader: there may be two leaders at once; omit --layout to make it wait"
		}
	}

	return ""
}

// canBeOverlooked reports whether typical clients of another library would fail to wait for a holder of kind
// k and layout l.
func canBeOverlooked(k Kind, l Layout) bool {
	switch k {
	case Reader:
		return l == Kazoo || l == Both
	case Latch, Selector:
		return l == Curator
	}
	return k == Permit
}

// watchIncompatibleClients warns the user about new clients that do not wait for h, until stop is called.
// Paths that have not produced a warning are checked once more on release, since a client may have arrived
// just before the command exited.
func (h *Held) watchIncompatibleClients(ctx context.Context) (stop func()) {
	if h.onWarning == nil || !canBeOverlooked(h.kind, h.layout) {
		return func() {}
	}

	watching, cancel := context.WithCancel(ctx)
	warned := make([]atomic.Bool, len(h.paths))
	var all sync.WaitGroup
	for i, path := range h.paths {
		all.Go(func() {
			_ = reread.Until(watching, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
				names, _, change, err := h.conn.ChildrenW(ctx, path)
				if warning := incompatibleClientWarning(path, names, h.kind, h.layout); warning != "" {
					warned[i].Store(true)
					h.onWarning(path + ": " + warning)
				}
				return warned[i].Load(), change, err
			})
		})
	}

	return func() {
		cancel()
		waitBriefly(all.Wait)
		for i, path := range h.paths {
			if !warned[i].Load() && h.Err() == nil {
				h.addPath(&h.pathsToRecheck, path)
			}
		}
	}
}

// warnIncompatibleClients performs the final check for incompatible clients when the lock is released. listed
// holds the children of each path in h.pathsToRecheck.
func (h *Held) warnIncompatibleClients(listed [][]string) {
	for i, names := range listed {
		path := h.pathsToRecheck[i]
		if warning := incompatibleClientWarning(path, names, h.kind, h.layout); warning != "" {
			waitBriefly(func() { h.onWarning(path + ": " + warning) })
		}
	}
}

// waitBriefly runs f in a goroutine and waits for it for at most noticeDelay. It keeps a warning that is
// blocked on a full output pipe from blocking the caller.
func waitBriefly(f func()) {
	done := make(chan struct{})
	go func() { // exits when f returns
		defer close(done)
		f()
	}()
	select {
	case <-done:
	case <-time.After(noticeDelay):
	}
}
