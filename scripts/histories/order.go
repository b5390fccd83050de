package histories

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// acknowledged reports whether r is a write that is known to have succeeded.
func acknowledged(r *record) bool { return r.isWrite() && r.Outcome == outcomeOK }

// forEachWithLastAcked calls f for each record r in rs, which must be sorted by call time. It also passes the
// write with the highest zxid among those acknowledged before r was called, or a zero record if there is
// none.
func forEachWithLastAcked(writes, rs []*record, f func(r, lastAcked *record)) {
	acked := slices.Clone(writes)
	slices.SortStableFunc(acked, func(a, b *record) int { return cmp.Compare(a.Return, b.Return) })

	lastAcked := new(record)
	for _, r := range rs {
		for len(acked) > 0 && acked[0].Return < r.Call {
			if acked[0].Zxid > lastAcked.Zxid {
				lastAcked = acked[0]
			}
			acked = acked[1:]
		}
		f(r, lastAcked)
	}
}

// checkOrder finds writes and synced reads whose zxids violate real-time order. It also finds replies that
// are older than a write acknowledged before their connection was requested.
func checkOrder(h []record) []string {
	var violations []string
	ordered := filterAndSortByCall(h, func(r *record) bool {
		return acknowledged(r) || ((r.Kind == kindSyncedRead || r.Kind == kindList) && r.Outcome != outcomeUnknown) || r.Kind == kindConnect
	})

	asked := map[*record]*record{} // for each connect record, the last write acknowledged before it
	forEachWithLastAcked(filterAndSortByCall(h, acknowledged), ordered, func(r, lastAcked *record) {
		switch {
		case r.Kind == kindConnect:
			asked[r] = lastAcked
		case acknowledged(r) && r.Zxid <= lastAcked.Zxid, r.Zxid < lastAcked.Zxid:
			violations = append(violations, fmt.Sprintf("order: %v comes after %v was acknowledged", r, lastAcked))
		}
	})

	for _, clientRecords := range byClient(h) {
		var lastAcked *record
		for _, r := range clientRecords {
			switch {
			case r.Kind == kindConnect:
				lastAcked = asked[r]
			case lastAcked != nil && r.Zxid != 0 && r.Outcome != outcomeUnknown && r.Zxid < lastAcked.Zxid:
				violations = append(violations, fmt.Sprintf("order: %v is on a connection that was asked for after %v was acknowledged", r, lastAcked))
			}
		}
	}
	return violations
}

// String formats the record as one line.
func (r *record) String() string {
	return fmt.Sprintf("%s %s by client %d at %v to %v through %s (%s%s value %q version %d, zxid 0x%x mzxid 0x%x)", r.Kind, r.Path, r.Client,
		r.Call.Round(time.Microsecond), r.Return.Round(time.Microsecond), r.Server, r.Outcome, codeText(r.Code), r.Value, r.Version, r.Zxid, r.Mzxid)
}

func codeText(c wire.Code) string {
	if c == wire.CodeOK {
		return ""
	}
	return " " + c.Error()
}

// appliedWrite is a write that is known to have been applied, with its zxid.
type appliedWrite struct {
	zxid   int64
	source *record
	exists bool // whether the znode exists after the write
}

// appliedWrites returns the writes known to have been applied to each znode, sorted by zxid. A write is known
// if it was acknowledged or a client read its value. The second result describes the reads that contradict
// the writes.
func appliedWrites(h []record) (known map[string][]appliedWrite, violations []string) {
	wrote := map[string]*record{} // by path and value
	known = map[string][]appliedWrite{}
	seen := map[string]bool{}
	add := func(r *record, zxid int64) {
		if id := fmt.Sprint(r.Path, zxid); !seen[id] {
			seen[id] = true
			known[r.Path] = append(known[r.Path], appliedWrite{zxid, r, r.Kind != kindDelete})
		}
	}
	values := func(r *record) bool { return r.Kind == kindCreate || r.Kind == kindSet }

	for i := range h {
		r := &h[i]
		if values(r) {
			wrote[r.Path+"="+r.Value] = r
		}
		if acknowledged(r) && (values(r) || r.Kind == kindDelete) {
			add(r, r.Zxid)
		}
	}

	at := map[string]string{} // the value at a path and mzxid
	for i := range h {
		r := &h[i]
		if !r.isReadResult() || r.Code != wire.CodeOK {
			continue
		}
		w, id := wrote[r.Path+"="+r.Value], fmt.Sprintf("%s 0x%x", r.Path, r.Mzxid)
		switch before, ok := at[id]; {
		case w == nil:
			violations = append(violations, fmt.Sprintf("snapshot: %v read a value that nobody wrote", r))
		case w.Outcome == outcomeRejected:
			violations = append(violations, fmt.Sprintf("snapshot: %v read the value of %v, which was refused", r, w))
		case w.Outcome == outcomeOK && w.Zxid != r.Mzxid:
			violations = append(violations, fmt.Sprintf("snapshot: %v read the value of %v at another zxid", r, w))
		case ok && before != r.Value:
			violations = append(violations, fmt.Sprintf("snapshot: %v conflicts with another read of the same mzxid, which returned %q", r, before))
		default:
			at[id] = r.Value
			add(w, r.Mzxid)
		}
	}

	for _, es := range known {
		slices.SortFunc(es, func(a, b appliedWrite) int { return cmp.Compare(a.zxid, b.zxid) })
	}
	return known, violations
}

// checkSnapshots finds reads that do not show the znode as it was at the zxid of the
// reply.
func checkSnapshots(h []record) []string {
	known, violations := appliedWrites(h)
	maybeDeleted := map[string]bool{} // znodes with a delete of unknown outcome, for which NoNode may be correct
	for i := range h {
		maybeDeleted[h[i].Path] = maybeDeleted[h[i].Path] || (h[i].Kind == kindDelete && h[i].Outcome == outcomeUnknown)
	}

	for i := range h {
		r := &h[i]
		if !r.isReadResult() {
			continue
		}

		es := known[r.Path]
		n, exact := slices.BinarySearchFunc(es, r.Zxid, func(e appliedWrite, z int64) int { return cmp.Compare(e.zxid, z) })
		if exact {
			n++
		}
		switch {
		case r.Code == wire.CodeOK && r.Mzxid > r.Zxid:
			violations = append(violations, fmt.Sprintf("snapshot: %v has an mzxid higher than the zxid of its reply", r))
		case r.Code == wire.CodeOK && n > 0 && es[n-1].zxid > r.Mzxid:
			violations = append(violations, fmt.Sprintf("snapshot: %v misses %v", r, es[n-1].source))
		case r.Code == wire.CodeNoNode && n > 0 && es[n-1].exists && !maybeDeleted[r.Path]:
			violations = append(violations, fmt.Sprintf("snapshot: %v misses %v", r, es[n-1].source))
		}
	}
	return violations
}

// checkZxids finds acknowledged writes that share a zxid but are not part of the same multi.
func checkZxids(h []record) []string {
	var violations []string
	by := map[int64]*record{}
	for _, r := range filterAndSortByCall(h, acknowledged) {
		if other := by[r.Zxid]; other != nil && (other.Client != r.Client || other.Call != r.Call) {
			violations = append(violations, fmt.Sprintf("zxids: %v has the same zxid as %v", r, other))
		}
		by[r.Zxid] = r
	}
	return violations
}
