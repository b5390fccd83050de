package datadir

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/data/pathstats"
	"github.com/zooctl/zooctl/internal/wire"
)

const (
	// MaxSummarySessions is the maximum number of sessions in a [Summary].
	MaxSummarySessions = 10
	// maxSessionsCounted bounds the memory for logs of clients that open a session for each write. With more
	// sessions, the counts per session may be too low.
	maxSessionsCounted = 100_000
)

// Writes counts znode changes. Each operation in a multi counts separately.
type Writes struct {
	Total   int64 `json:"writes"` // includes ACL changes
	Creates int64 `json:"creates"`
	Sets    int64 `json:"sets"`
	Deletes int64 `json:"deletes"`
	Bytes   int64 `json:"bytes"` // total size of the data written
}

func (w *Writes) count(c *Change) {
	w.Total++
	w.Bytes += int64(len(c.Data))
	switch c.Op {
	case wire.OpCreate, wire.OpCreateContainer, wire.OpCreateTTL:
		w.Creates++
	case wire.OpSetData:
		w.Sets++
	case wire.OpDelete, wire.OpDeleteContainer:
		w.Deletes++
	}
}

func (w *Writes) add(other *Writes) {
	w.Total += other.Total
	w.Creates += other.Creates
	w.Sets += other.Sets
	w.Deletes += other.Deletes
	w.Bytes += other.Bytes
}

func mostWritesFirst(x, y Writes) int {
	return cmp.Or(cmp.Compare(y.Total, x.Total), cmp.Compare(y.Bytes, x.Bytes))
}

// PatternWrites counts the writes to the znodes that match a path pattern, such as /tables/*/log.
type PatternWrites struct {
	Pattern string `json:"pattern"`
	Writes
}

// SessionWrites are the writes of one session.
type SessionWrites struct {
	Session int64
	Writes
}

// Summary breaks writes down by path pattern and by session. Both lists are sorted by descending write count.
type Summary struct {
	Patterns []PatternWrites
	Sessions []SessionWrites
	// WithoutPath counts the transactions that affect no znode. The key is the operation name, or "failed".
	WithoutPath map[string]int64
}

// Summarize counts changes by path pattern and by session. All paths must be in the subtree at root.
func Summarize(changes iter.Seq2[*Change, error], root string) (*Summary, error) {
	s := &Summary{Patterns: []PatternWrites{}, WithoutPath: make(map[string]int64)}
	patterns := pathstats.NewBelow(root, (*Writes).add)
	sessions := make(sessionCounts)
	for c, err := range changes {
		switch {
		case err != nil:
			return nil, err
		case c.Failure != wire.CodeOK:
			s.WithoutPath["failed"]++
		case len(c.Path) == 0:
			s.WithoutPath[c.Op.String()]++
		default:
			patterns.CountersFor(string(c.Path)).count(c)
			sessions.count(c)
		}
	}

	for pattern, writes := range patterns.All() {
		s.Patterns = append(s.Patterns, PatternWrites{pattern, *writes})
	}
	slices.SortStableFunc(s.Patterns, func(x, y PatternWrites) int { return mostWritesFirst(x.Writes, y.Writes) })

	for _, session := range sessions.busiestFirst()[:min(len(sessions), MaxSummarySessions)] {
		s.Sessions = append(s.Sessions, *session)
	}
	return s, nil
}

type sessionCounts map[int64]*SessionWrites

// count adds c to its session's totals. At maxSessionsCounted sessions, it first evicts the less active half.
func (s sessionCounts) count(c *Change) {
	session := s[c.Session]
	if session == nil {
		if len(s) == maxSessionsCounted {
			for _, quiet := range s.busiestFirst()[maxSessionsCounted/2:] {
				delete(s, quiet.Session)
			}
		}
		session = &SessionWrites{Session: c.Session}
		s[c.Session] = session
	}
	session.count(c)
}

func (s sessionCounts) busiestFirst() []*SessionWrites {
	return slices.SortedFunc(maps.Values(s), func(x, y *SessionWrites) int {
		return cmp.Or(mostWritesFirst(x.Writes, y.Writes), cmp.Compare(y.Session, x.Session))
	})
}
