package tree

import (
	"iter"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// Session is the replicated state of a session.
type Session struct {
	ID       int64
	Timeout  int32 // milliseconds
	Password [wire.PasswordLen]byte
	Conn     uint64 // unique ID of the connection that owns the session
	seq      uint32 // sequence number of that connection's last write
}

// session is a Session with its ephemeral znodes.
type session struct {
	Session

	ephemerals map[*Node]struct{} // ephemeral znodes; nil until there is one
}

func (s *session) addEphemeral(n *Node) {
	if s.ephemerals == nil {
		s.ephemerals = make(map[*Node]struct{})
	}
	s.ephemerals[n] = struct{}{}
}

// ephemeralPaths returns the paths of the session's ephemeral znodes that begin with prefix, sorted.
func (s *session) ephemeralPaths(prefix string) []string {
	var all []string
	for n := range s.ephemerals {
		if strings.HasPrefix(n.path, prefix) {
			all = append(all, n.path)
		}
	}
	slices.Sort(all)
	return all
}

// Session returns a session by its id.
func (t *Tree) Session(id int64) (Session, bool) {
	if s := t.sessions[id]; s != nil {
		return s.Session, true
	}
	return Session{}, false
}

// Sessions returns all sessions, in any order.
func (t *Tree) Sessions() iter.Seq[Session] {
	return func(yield func(Session) bool) {
		for _, s := range t.sessions {
			if !yield(s.Session) {
				return
			}
		}
	}
}

// Ephemerals returns the paths of a session's ephemeral znodes that begin with prefix, sorted. Prefix is text,
// not a path: "/a" matches "/ab" too.
func (t *Tree) Ephemerals(id int64, prefix string) []string {
	if s := t.sessions[id]; s != nil {
		return s.ephemeralPaths(prefix)
	}
	return nil
}
