package histories

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// checkSessions finds replies whose zxid is lower than that of an earlier reply in the same session, on any
// connection or server.
func checkSessions(h []record) []string {
	var violations []string
	for _, clientRecords := range byClient(h) {
		last := map[int64]*record{}
		for _, r := range clientRecords {
			if r.Zxid == 0 || r.Outcome == outcomeUnknown {
				continue
			}
			if l := last[r.Session]; l != nil && r.Zxid < l.Zxid {
				violations = append(violations, fmt.Sprintf("session: %v is older than %v", r, l))
			}
			last[r.Session] = r
		}
	}
	return violations
}

// checkWatches finds replies that reveal a change to a watched znode before the client has received the watch
// event.
func checkWatches(h []record) []string {
	var violations []string
	for _, clientRecords := range byClient(h) {
		armed := map[string]*record{}
		for _, r := range clientRecords {
			w := armed[r.Path]
			switch {
			case r.Kind == kindExpired || r.Kind == kindClosed:
				clear(armed)
			case r.Kind == kindWatchEvent:
				delete(armed, r.Path)
			case w != nil && w.Session != r.Session:
				delete(armed, r.Path) // the watch belonged to an earlier session
			case w != nil && showsChange(r, w):
				violations = append(violations, fmt.Sprintf("watch: %v came before the event that %v waits for", r, w))
				delete(armed, r.Path)
			}

			if r.Kind == kindGet && r.Watch && r.Outcome == outcomeOK {
				armed[r.Path] = r
			}
		}
	}
	return violations
}

// showsChange reports whether r reveals that the znode has changed since the read w.
func showsChange(r, w *record) bool {
	if r.isReadResult() {
		return r.Code == wire.CodeNoNode || r.Mzxid > w.Mzxid
	}
	return acknowledged(r) && (r.Kind == kindSet || r.Kind == kindCreate || r.Kind == kindDelete)
}

// checkSequence finds sequential znodes that have duplicate numbers, violate real-time order, or are missing
// from a later listing.
func checkSequence(h []record) []string {
	var violations []string
	named := filterAndSortByCall(h, func(r *record) bool { return r.Kind == kindCreateSequential && r.Outcome == outcomeOK })
	number := func(r *record) int {
		n, err := strconv.Atoi(r.Value[max(len(r.Value)-10, 0):])
		if err != nil {
			violations = append(violations, fmt.Sprintf("sequence: %v has no number", r))
		}
		return n
	}

	by := map[int]*record{}
	for _, r := range named {
		if other := by[number(r)]; other != nil {
			violations = append(violations, fmt.Sprintf("sequence: %v has the name of %v", r, other))
		}
		by[number(r)] = r
	}

	forEachWithLastAcked(named, named, func(r, lastAcked *record) {
		if lastAcked.Zxid != 0 && number(r) <= number(lastAcked) {
			violations = append(violations, fmt.Sprintf("sequence: %v comes after %v", r, lastAcked))
		}
	})

	for i := range h {
		if h[i].Kind != kindList || !strings.HasSuffix(h[i].Path, sequentialParent) || h[i].Outcome != outcomeOK {
			continue
		}

		present := map[string]bool{}
		for _, name := range h[i].Names {
			present[name] = true
		}
		for _, r := range named {
			if r.Return < h[i].Call && !present[path.Base(r.Value)] {
				violations = append(violations, fmt.Sprintf("sequence: %s is not in %v", r.Value, &h[i]))
			}
		}
	}
	return violations
}

// lifetime bounds when a session ended. It was alive at lastAlive, and closed or expired by deadBy.
type lifetime struct {
	lastAlive, deadBy time.Duration
}

// lifetimes returns the lifetime of every session. Only writes and successful connects prove that a session
// was alive, because they go through the replicated log. A lagging server may still answer reads for an
// expired session.
func lifetimes(h []record) map[int64]lifetime {
	all := map[int64]lifetime{}
	for i := range h {
		r := &h[i]
		l, ok := all[r.Session]
		if !ok {
			l.deadBy = never
		}
		switch {
		case r.Kind == kindExpired || (r.Kind == kindClosed && r.Outcome == outcomeOK):
			l.deadBy = min(l.deadBy, r.Return)
		case r.Kind == kindConnect || acknowledged(r):
			l.lastAlive = max(l.lastAlive, r.Call)
		}
		all[r.Session] = l
	}
	return all
}

// checkEphemerals finds ephemeral znodes that were missing while their session was alive, or present after it
// was closed or expired.
func checkEphemerals(h []record) []string {
	var violations []string
	held := filterAndSortByCall(h, func(r *record) bool { return r.Kind == kindCreateEphemeral })
	sessions := lifetimes(h)

	for i := range h {
		l := &h[i]
		if l.Kind != kindList || l.Outcome != outcomeOK {
			continue
		}

		present := map[string]bool{}
		for _, name := range l.Names {
			present[l.Path+"/"+name] = true
		}
		for _, r := range held {
			if path.Dir(r.Path) != l.Path {
				continue
			}
			s := sessions[r.Session]
			switch {
			case r.Outcome == outcomeOK && r.Return < l.Call && l.Return < s.lastAlive && !present[r.Path]:
				violations = append(violations, fmt.Sprintf("ephemeral: %v, of a session that was alive until %v, is missing in %v", r, s.lastAlive, l))
			case s.deadBy < l.Call && present[r.Path]:
				violations = append(violations, fmt.Sprintf("ephemeral: %v, of a session that was gone at %v, is in %v", r, s.deadBy, l))
			}
		}
	}
	return violations
}

// span is an interval of time.
type span struct{ from, to time.Duration }

// activityReportDelay is how long a server may take to report a session's activity to the leader.
const activityReportDelay = time.Second

// checkExpiry finds sessions that expired less than one session timeout after a request. It ignores requests
// near a fault, which may have kept the server from reporting them to the leader.
func checkExpiry(h []record, faults []span) []string {
	var violations []string
	noFaultBetween := func(from, to time.Duration) bool {
		return !slices.ContainsFunc(faults, func(f span) bool { return f.from <= to && from <= f.to })
	}

	for _, clientRecords := range byClient(h) {
		lastContact := map[int64]*record{}
		for _, r := range clientRecords {
			switch {
			case r.Kind == kindExpired:
				if l := lastContact[r.Session]; l != nil && r.Return < l.Call+r.Timeout {
					violations = append(violations, fmt.Sprintf("expiry: %v, though its timeout is %v and it was kept alive by %v", r, r.Timeout, l))
				}
			case r.Outcome != outcomeUnknown && r.Kind != kindWatchEvent && noFaultBetween(r.Call, r.Return+activityReportDelay):
				lastContact[r.Session] = r
			}
		}
	}
	return violations
}
