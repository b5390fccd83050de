// Package traffic defines the events that the proxy observes, and decodes them from frames. Events never
// contain passwords, SASL tokens, ACLs or the bodies of unknown operations.
package traffic

import (
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// Event is a [*Request], a [*Notification], a [*SessionChange], a [*FourLetterCommand] or a [*Gap].
type Event interface{ Source() *Origin }

// Origin records when an event completed, and on which connection.
type Origin struct {
	Time       time.Time
	Connection int64 // counts from 1
	Session    int64 // 0 until the server has assigned an ID
}

// Source returns o. It makes every type that embeds Origin implement [Event].
func (o *Origin) Source() *Origin { return o }

// Step is one ZooKeeper operation and its result. It describes either a whole request or one operation inside
// a multi.
type Step struct {
	Op      wire.Op
	Code    wire.Code // the result
	Path    string    // includes the client's chroot, unless the proxy stripped it; "" if the operation has no path
	Watch   bool
	Mode    string // create mode, addWatch mode or auth scheme
	Version *int32 // expected version of a write; nil means any

	InChroot bool // the proxy stripped its chroot from Created or, if that is empty, from Path

	ACLVersion int32 // the znode's ACL version after a successful setACL

	Created string // path of the created znode
	Count   *int   // number of children or znodes in a result, or of watches in a setWatches
	Digest  uint64 // hash of a read's result; equal results have equal digests

	ValueSize *int   // size of the value written or read
	Value     []byte // set only with Decoder.KeepValues
}

// Request is a request with its reply.
type Request struct {
	Origin
	Step

	Xid    int32
	Parts  []Step // operations of a multi or multiRead
	Opaque bool   // the request is or contains an operation that zooctl does not know

	Lost           bool // the client received no reply
	Answered       bool // the reply has reached the proxy, so Code is known
	Zxid           int64
	Latency        time.Duration
	Sent, Received int    // bytes
	Fault          string // text of the fault rule that was applied
	Refused        bool   // rejected because the proxy is read-only
	FromFixture    bool   // forwarded by the proxy of a test fixture
}

// Writes reports whether r is a write, or a multi that contains a write.
func (r *Request) Writes() bool {
	return IsWrite(r.Op) || slices.ContainsFunc(r.Parts, func(part Step) bool { return IsWrite(part.Op) })
}

// maxShownParts is roughly the number of operations that fit in a multi under the default jute.maxbuffer.
const maxShownParts = 60_000

// ShownParts returns the operations of a multi, truncated to the number that a trace prints, and the number
// of operations omitted.
func (r *Request) ShownParts() (shown []Step, omitted int) {
	shown = r.Parts[:min(len(r.Parts), maxShownParts)]
	return shown, len(r.Parts) - len(shown)
}

// RolledBack is the result of an operation in a multi when another of its operations failed.
const RolledBack = "rolled-back"

// Result returns the outcome of step s as the client sees it: "ok", "lost", or an error such as "NoNode".
func (r *Request) Result(s *Step) string {
	if r.Lost {
		return "lost"
	}
	if s.Code != r.Code && r.Op == wire.OpMulti { // another operation of the multi failed
		return RolledBack
	}
	return CodeName(s.Code)
}

// Notification is a watch event.
type Notification struct {
	Origin

	Type     wire.EventType
	Path     string
	Zxid     int64 // zxid of the change; servers before 3.9 send -1
	Received int   // bytes
}

// State is the state that a session has entered.
type State string

// The session states that the proxy reports. Silenced means that a silence fault has started to block the
// session's traffic.
const (
	Opened       State = "opened"
	Resumed      State = "resumed"
	Expired      State = "expired"
	Closed       State = "closed"
	Silenced     State = "silenced"
	Disconnected State = "disconnected"
)

// SessionChange reports that a session or its connection has changed state.
type SessionChange struct {
	Origin

	State          State
	Client, Server string        // addresses
	Timeout        time.Duration // negotiated session timeout; set for Opened and Resumed
	Reason         string
}

// FourLetterCommand reports a four-letter command, such as "ruok". Refused is set if a read-only proxy rejected it.
type FourLetterCommand struct {
	Origin

	Word    string
	Refused bool
}

// Gap replaces consecutive events that were dropped from a trace. Events is their number.
type Gap struct {
	Origin

	Events int64
}

// EventBytes is the approximate memory size of an event, excluding paths and values.
const EventBytes = 512

// SizeOf returns about how much memory an event takes.
func SizeOf(event Event) int64 {
	size := EventBytes
	switch e := event.(type) {
	case *Request:
		size += len(e.Path) + len(e.Created) + len(e.Value)
		for i := range e.Parts {
			size += EventBytes/2 + len(e.Parts[i].Path) + len(e.Parts[i].Created) + len(e.Parts[i].Value)
		}
	case *Notification:
		size += len(e.Path)
	}
	return int64(size)
}
