package histories

import (
	"cmp"
	"encoding/json"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// kind is the type of a record.
type kind string

// Record kinds. A multi produces one record per znode, all with the same call time.
const (
	kindCreate           kind = "create"
	kindSet              kind = "set"
	kindDelete           kind = "delete"
	kindCheck            kind = "check" // a version check in a multi
	kindCreateSequential kind = "next"  // creates a sequential znode; Value is its path
	kindCreateEphemeral  kind = "hold"  // creates an ephemeral znode
	kindGet              kind = "get"   // a read that may be stale
	kindSyncedRead       kind = "read"  // a read after a sync
	kindList             kind = "list"  // getChildren after a sync
	kindWatchEvent       kind = "event"
	kindConnect          kind = "connect" // a new connection, and perhaps a new session
	kindExpired          kind = "expired" // the client learned that its session expired
	kindClosed           kind = "closed"  // the client closed its session
)

// outcome is the result of an operation as the client knows it.
type outcome string

const (
	outcomeOK       outcome = "ok"
	outcomeRejected outcome = "refused" // it had no effect
	outcomeUnknown  outcome = "unknown" // it may have been applied, or may be applied later
)

// record is one entry in a history: an operation, watch event or session change that a client observed. Each
// client's records are in chronological order.
type record struct {
	Client  int           `json:"client"`
	Session int64         `json:"session"`
	Server  string        `json:"server"`
	Kind    kind          `json:"kind"`
	Path    string        `json:"path,omitempty"`
	Value   string        `json:"value,omitempty"`   // value written or read
	Version int32         `json:"version"`           // expected version of a write (-1 for any), or the version read
	Watch   bool          `json:"watch,omitempty"`   // the get sets a watch
	Call    time.Duration `json:"call"`              // invocation time, on a clock that all clients share
	Return  time.Duration `json:"return"`            // reply time; for unknown outcomes see boundUnknownOutcomes
	Outcome outcome       `json:"outcome,omitempty"` // set only for operations
	Code    wire.Code     `json:"code,omitempty"`    // error code, if rejected
	Zxid    int64         `json:"zxid,omitempty"`    // in the header of the reply
	Mzxid   int64         `json:"mzxid,omitempty"`   // from the znode's Stat
	Made    int32         `json:"made,omitempty"`    // new version after a set
	Names   []string      `json:"names,omitempty"`   // children found
	Timeout time.Duration `json:"timeout,omitempty"` // negotiated session timeout
}

// never is a timestamp that is later than all others. It marks something that did not happen during the test.
const never = time.Duration(math.MaxInt64)

// isWrite reports whether r is a write.
func (r *record) isWrite() bool {
	return slices.Contains([]kind{kindCreate, kindSet, kindDelete, kindCreateSequential, kindCreateEphemeral}, r.Kind)
}

// isReadResult reports whether r is a read that returned either data or an error such as NoNode.
func (r *record) isReadResult() bool {
	return (r.Kind == kindGet || r.Kind == kindSyncedRead) && r.Outcome != outcomeUnknown
}

// recorder collects the records of all clients.
type recorder struct {
	began time.Time
	mu    sync.Mutex
	all   []record
}

func (rec *recorder) now() time.Duration { return time.Since(rec.began) }

func (rec *recorder) add(r ...record) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.all = append(rec.all, r...)
}

// history returns a copy of the records, with return times set by boundUnknownOutcomes.
func (rec *recorder) history() []record {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	h := slices.Clone(rec.all)
	boundUnknownOutcomes(h)
	return h
}

// boundUnknownOutcomes sets the return time of each operation with an unknown outcome. Such an operation
// cannot take effect after its session is resumed or reported as expired. If neither happens, its return time
// is never.
func boundUnknownOutcomes(h []record) {
	for _, clientRecords := range byClient(h) {
		until := map[int64]time.Duration{}
		for _, r := range slices.Backward(clientRecords) {
			switch {
			case r.Kind == kindConnect || r.Kind == kindExpired:
				until[r.Session] = r.Return
			case r.Outcome == outcomeUnknown:
				r.Return = never
				if t, ok := until[r.Session]; ok {
					r.Return = t
				}
			}
		}
	}
}

// byClient returns the records of each client in order.
func byClient(h []record) map[int][]*record {
	m := map[int][]*record{}
	for i := range h {
		m[h[i].Client] = append(m[h[i].Client], &h[i])
	}
	return m
}

// filterAndSortByCall returns the records for which keep returns true, sorted by call time.
func filterAndSortByCall(h []record, keep func(*record) bool) []*record {
	var some []*record
	for i := range h {
		if keep(&h[i]) {
			some = append(some, &h[i])
		}
	}
	slices.SortStableFunc(some, func(a, b *record) int { return cmp.Compare(a.Call, b.Call) })
	return some
}

// write writes a history as JSON Lines.
func write(w io.Writer, h []record) error {
	enc := json.NewEncoder(w)
	for i := range h {
		if err := enc.Encode(&h[i]); err != nil {
			return err
		}
	}
	return nil
}
