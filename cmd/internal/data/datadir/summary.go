package datadir

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/data/pathstats"
	"github.com/zooctl/zooctl/ops/wire"
)

const (
	// BusiestSessions is the number of sessions in a [Summary].
	BusiestSessions = 10
	// maxSessionsCounted bounds the memory for logs of clients that open a session for each write.
	maxSessionsCounted = 100_000
)

// Writes counts changes of znodes. Each part of a multi is one.
type Writes struct {
	Total   int64 `json:"writes"` // changes of ACLs too
	Creates int64 `json:"creates"`
	Sets    int64 `json:"sets"`
	Deletes int64 `json:"deletes"`
	Bytes   int64 `json:"bytes"` // of the values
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

// PatternWrites are the writes to the znodes of one pattern.
type PatternWrites struct {
	Pattern string `json:"pattern"`
	Writes
}

// SessionWrites are the writes of one session.
type SessionWrites struct {
	Session int64
	Writes
}

// Summary says where writes come from. Its lists have the most writes first.
type Summary struct {
	Patterns []PatternWrites
	Sessions []SessionWrites
	// WithoutPath counts the transactions that name no znode, by their operation or as "failed".
	WithoutPath map[string]int64
}

// Summarize adds up changes, which are all at root or below it.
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
			patterns.At(string(c.Path)).count(c)
			sessions.count(c)
		}
	}
	for pattern, writes := range patterns.All() {
		s.Patterns = append(s.Patterns, PatternWrites{pattern, *writes})
	}
	slices.SortStableFunc(s.Patterns, func(x, y PatternWrites) int { return mostWritesFirst(x.Writes, y.Writes) })
	for _, session := range sessions.busiestFirst()[:min(len(sessions), BusiestSessions)] {
		s.Sessions = append(s.Sessions, *session)
	}
	return s, nil
}

type sessionCounts map[int64]*SessionWrites

// count forgets the quieter half of the sessions when there are too many.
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
