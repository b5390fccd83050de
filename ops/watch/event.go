package watch

import (
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Kind is the kind of an Event.
type Kind string

// The kinds of events.
const (
	Created  Kind = "created"
	Changed  Kind = "changed" // its data
	Deleted  Kind = "deleted"
	Children Kind = "children" // the names of its children, if these are not watched themselves
	Denied   Kind = "denied"   // it may not be read any more
	Gap      Kind = "gap"      // changes may be missing
)

// AllKinds returns the kinds of events.
func AllKinds() Kinds { return Kinds{Created, Changed, Deleted, Children, Denied, Gap} }

// Event is a change of a znode, or a gap.
type Event struct {
	Time time.Time // when this client received it
	Kind Kind
	Path string
	Zxid int64 // of the change; 0 if the servers do not send it

	// Stat is the present Stat of the znode, or the last known one if it was deleted.
	Stat    ops.Stat
	Data    []byte   // new and old value; only if Options.Values is set
	Before  []byte   //
	Added   []string // names of children, for Children
	Removed []string

	Synthetic bool // found by comparing with the mirror: after a gap, at the start, or where servers send no events
	Coalesced bool // changes of this znode between its previous event and this one may be missing

	// After is the start of a Gap: changes after it, up to Zxid, may be missing.
	After ops.Mark
}
