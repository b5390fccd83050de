// Package status finds the recipes below a path, and tells what each is doing. It only reads.
package status

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// State says in a word what a recipe is doing.
type State string

// The states.
const (
	Idle    State = "idle"    // no client or item
	Held    State = "held"    // a lock, or permits of a semaphore
	Led     State = "led"     // an election
	Waiting State = "waiting" // clients or items wait, and nothing runs
	Running State = "running" // items, tasks, or a round of a barrier
	Open    State = "open"    // a latch
	Active  State = "active"  // a group, or the members that share keys
	Done    State = "done"    // the last run has succeeded
	Tried   State = "tried"   // the last run is still running, or its machine has died
	Failed  State = "failed"  // the last run that has ended has not succeeded
	Blocked State = "blocked" // clients wait for a znode that no session owns
	Stuck   State = "stuck"   // a client or an item is older than the limit
	Overdue State = "overdue" // the last success is older than the limit
	Unknown State = "unknown" // a part cannot be read
	Gone    State = "gone"    // only among changes: the znodes have been deleted
)

// Job is a recipe at a path.
type Job struct {
	Path    string            `json:"path"`
	Kind    recipelayout.Kind `json:"kind"`
	State   State             `json:"state"`
	Trouble string            `json:"trouble,omitempty"` // why it is blocked, stuck, failed or overdue

	Holders Figure[[]Client]  `json:"holders,omitzero"` // also the leader
	Members Figure[[]Client]  `json:"members,omitzero"`
	Since   Figure[time.Time] `json:"since,omitzero"`  // of the oldest holder, running item, round or closed latch
	Oldest  Figure[time.Time] `json:"oldest,omitzero"` // of the first waiter, or the oldest item of the backlog
	Waiters Figure[int]       `json:"waiters,omitzero"`
	Permits Figure[int]       `json:"permits,omitzero"`
	Needed  Figure[int]       `json:"needed,omitzero"` // the members or hits that open it
	Hits    Figure[int]       `json:"hits,omitzero"`
	Backlog Figure[int]       `json:"backlog,omitzero"` // items that are neither running nor delayed
	Running Figure[int]       `json:"running,omitzero"`
	Delayed Figure[int]       `json:"delayed,omitzero"`
	Done    Figure[int]       `json:"done,omitzero"`
	Dead    Figure[int]       `json:"dead,omitzero"`
	Workers Figure[int]       `json:"workers,omitzero"`
	Failing Figure[[]Client]  `json:"failing,omitzero"` // the workers that back off, if there are any
	Keys    Figure[int]       `json:"keys,omitzero"`    // that a member holds

	Success Figure[time.Time] `json:"last_success,omitzero"`  // when that run began
	By      string            `json:"by,omitempty"`           // the client of that run
	Tried   Figure[time.Time] `json:"tried,omitzero"`         // the first run after it
	Failure *Failure          `json:"last_failure,omitempty"` // of the last run since then that has ended
	Locks   []string          `json:"locks,omitempty"`        // of a run with several
	Final   bool              `json:"final,omitempty"`        // no further run is due
}

// Failure is the end of a run that has not succeeded.
type Failure struct {
	At     time.Time `json:"at"`
	Who    string    `json:"who"`
	Reason string    `json:"reason"`
}

// Client is a holder, a leader or a member.
type Client struct {
	Who     string    `json:"who"`
	Since   time.Time `json:"since"`             // when it created its znode
	Session string    `json:"session,omitempty"` // "" for a persistent znode
}

// maxName limits the bytes of a client's name. Other libraries store any data there.
const maxName = 200

func newClient(who string, stat ops.Stat) Client {
	c := Client{Who: clientName(who), Since: created(stat)}
	if stat.EphemeralOwner != 0 {
		c.Session = fmt.Sprintf("0x%x", uint64(stat.EphemeralOwner))
	}
	return c
}

func clientName(who string) string {
	if len(who) > maxName {
		who = who[:maxName] + "…"
	}
	return strings.ToValidUTF8(who, "\uFFFD")
}

func created(stat ops.Stat) time.Time { return stat.Created().UTC() }

// Figure is a value that was seen, or is unknown. The zero Figure does not apply to its recipe.
type Figure[T any] struct {
	value          T
	applies, known bool
}

// Seen returns a Figure with a value.
func Seen[T any](value T) Figure[T] { return Figure[T]{value, true, true} }

func unknown[T any]() Figure[T] { return Figure[T]{applies: true} }

// seenIf returns a Figure that is unknown unless ok.
func seenIf[T any](value T, ok bool) Figure[T] {
	if !ok {
		return unknown[T]()
	}
	return Seen(value)
}

// timeIf is seenIf for a time, which does not apply if it is zero.
func timeIf(t time.Time, ok bool) Figure[time.Time] {
	if ok && t.IsZero() {
		return Figure[time.Time]{}
	}
	return seenIf(t.UTC(), ok)
}

// Get returns the value, and whether it was seen.
func (f Figure[T]) Get() (T, bool) { return f.value, f.known }

// IsZero reports whether the figure does not apply.
func (f Figure[T]) IsZero() bool { return !f.applies }

// MarshalJSON writes null for an unknown figure.
func (f Figure[T]) MarshalJSON() ([]byte, error) {
	if !f.known {
		return []byte("null"), nil
	}
	return json.Marshal(f.value)
}

// earlier returns the earlier of two times, of which a zero one does not count.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}
