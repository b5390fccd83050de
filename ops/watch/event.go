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
	Changed  Kind = "changed" // the data changed, or became readable again
	Deleted  Kind = "deleted"
	Children Kind = "children" // the child list changed; normally only for non-recursive watches
	Denied   Kind = "denied"   // the znode became unreadable
	Gap      Kind = "gap"      // changes may have been missed
)

// AllKinds returns the kinds of events.
func AllKinds() Kinds { return Kinds{Created, Changed, Deleted, Children, Denied, Gap} }

// Event reports a change to a znode or, if Kind is [Gap], a period in which changes may have been missed.
type Event struct {
	Time time.Time // when this client received it
	Kind Kind
	Path string
	Zxid int64 // zxid of the change; 0 if the servers do not send it

	// Stat is the current Stat of the znode, or the last known one if it was deleted.
	Stat    ops.Stat
	Data    []byte   // the new value; only with Options.Values, and never for a Gap
	Before  []byte   // the old value; only with Options.Values
	Added   []string // child names, for Children events
	Removed []string

	Synthetic bool // found by rereading rather than through a watch: at startup, after a gap, or by polling
	Coalesced bool // changes of this znode between its previous event and this one may be missing

	// After is the start of a Gap. Changes between After and Zxid may have been missed.
	After ops.Mark
}
