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

// Other client libraries consider only znodes with certain markers in their names. A client that does not
// recognize the holder's znode acquires the lock too, so this package warns the user about such clients.

// waitsFor reports whether the client that created c would wait for a holder whose znode names end in the
// given markers. shared is true if the holder is a reader.
//
// A name identifies the family of locks in use, and the next client may use any lock of that family. kazoo's
// Lock and WriteLock have identical names, so the more common Lock is assumed, which ignores readers.
func (c contender) waitsFor(marks []string, shared bool) bool {
	has := func(mark string) bool {
		return slices.ContainsFunc(marks, func(m string) bool { return strings.HasSuffix(m, mark) })
	}
	switch c.marker {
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
	return true // one of ours, or a client that compares only the sequence numbers
}

// isIgnoredBy reports whether the client with the znodes b does not wait for the client with the znodes a. A
// client with several znodes uses this package, which waits for every client.
func isIgnoredBy(a, b []contender) bool {
	var marks []string
	for _, c := range a {
		marks = append(marks, c.marker)
	}
	return len(b) == 1 && !b[0].waitsFor(marks, a[0].shared())
}

// kazooSemaphoreWarning is shown if kazoo's Semaphore uses the same path.
const kazooSemaphoreWarning = "kazoo's Semaphore is in use there and counts other permits: give each a path of its own"

// incompatibleClientWarning returns a warning if a client among the children of a lock or semaphore does not wait for a holder
// of this kind and layout, or "".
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
	queue, _ := contenders(path, children) // an error is reported by the code that waits for the lock
	size := make(map[string]int)           // number of znodes per client
	for _, c := range queue {
		size[c.clientID]++
	}
	marks := namePatterns(k, l)
	for _, c := range queue {
		switch {
		case size[c.clientID] > 1 || c.waitsFor(marks, k == Reader):
		case k == Reader:
			return "kazoo's Lock is in use there and does not wait for a shared lock of this layout, as its WriteLock does: two may hold the lock at once; without --layout it waits"
		default:
			return "a client of another library is a candidate there and does not wait for this leader: two may lead at once; with --layout both it waits"
		}
	}
	return ""
}

// canBeOverlooked reports whether typical clients of another library do not wait for such a holder.
func canBeOverlooked(k Kind, l Layout) bool {
	kazoo := l == Kazoo || l == Both
	switch k {
	case Reader:
		return kazoo
	case Latch, Selector:
		return !kazoo
	}
	return k == Permit
}

// watchIncompatibleClients warns the user about new clients that do not wait for h, until stop is called.
// Paths that have not produced a warning are checked once more on release, since a client may have arrived
// just before the command exited.
func (h *Held) watchIncompatibleClients(ctx context.Context) (stop func()) {
	if h.onMessage == nil || !canBeOverlooked(h.kind, h.layout) {
		return func() {}
	}
	watching, cancel := context.WithCancel(ctx)
	warned := make([]atomic.Bool, len(h.paths))
	var all sync.WaitGroup
	for i, path := range h.paths {
		all.Go(func() {
			_ = reread.Until(watching, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
				names, _, change, err := h.c.ChildrenW(ctx, path)
				if warning := incompatibleClientWarning(path, names, h.kind, h.layout); warning != "" {
					warned[i].Store(true)
					h.onMessage(path + ": " + warning)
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
				h.listAtRelease = append(h.listAtRelease, path)
			}
		}
	}
}

// warnIncompatibleClients performs the check on release. listed holds the children of each path in
// h.listAtRelease.
func (h *Held) warnIncompatibleClients(listed [][]string) {
	for i, names := range listed {
		path := h.listAtRelease[i]
		if warning := incompatibleClientWarning(path, names, h.kind, h.layout); warning != "" {
			waitBriefly(func() { h.onMessage(path + ": " + warning) })
		}
	}
}

// waitBriefly calls f, which may block on a full pipe, and waits for it up to noticeDelay.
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
