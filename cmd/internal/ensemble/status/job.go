// Package status finds the recipes (locks, queues, elections and so on) below a path and reports their state.
// It never writes.
package status

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// State is a one-word summary of a recipe's state.
type State string

// The states.
const (
	Idle    State = "idle"    // no client or item
	Held    State = "held"    // a lock or semaphore has a holder
	Led     State = "led"     // an election has a leader
	Waiting State = "waiting" // clients or items wait, and nothing runs
	Running State = "running" // items, tasks or a barrier round are in progress
	Open    State = "open"    // a latch has opened
	Active  State = "active"  // a group or shard set has members
	Done    State = "done"    // the last run has succeeded
	Tried   State = "tried"   // the last run is still running, or its machine has died
	Failed  State = "failed"  // the last finished run failed
	Blocked State = "blocked" // clients wait for a znode that no session owns
	Stuck   State = "stuck"   // a client or an item is older than the limit
	Overdue State = "overdue" // the last success is older than the limit
	Unknown State = "unknown" // a part cannot be read
	Gone    State = "gone"    // the znodes were deleted; reported only by Changes
)

// Recipe is the status of one lock, queue, election or other recipe.
type Job struct {
	Path    string            `json:"path"`
	Kind    recipelayout.Kind `json:"kind"`
	State   State             `json:"state"`
	Trouble string            `json:"trouble,omitempty"` // why it is blocked, stuck, failed or overdue

	Holders Figure[[]Client]  `json:"holders,omitzero"` // lock or permit holders, or the leader
	Members Figure[[]Client]  `json:"members,omitzero"`
	Since   Figure[time.Time] `json:"since,omitzero"`  // start time of the oldest holder, running item, round or closed latch
	Oldest  Figure[time.Time] `json:"oldest,omitzero"` // arrival time of the first waiter or the oldest backlog item
	Waiters Figure[int]       `json:"waiters,omitzero"`
	Permits Figure[int]       `json:"permits,omitzero"`
	Needed  Figure[int]       `json:"needed,omitzero"` // members or hits needed to open a barrier or latch
	Hits    Figure[int]       `json:"hits,omitzero"`
	Backlog Figure[int]       `json:"backlog,omitzero"` // items that are neither running nor delayed
	Running Figure[int]       `json:"running,omitzero"`
	Delayed Figure[int]       `json:"delayed,omitzero"`
	Done    Figure[int]       `json:"done,omitzero"`
	Dead    Figure[int]       `json:"dead,omitzero"`
	Workers Figure[int]       `json:"workers,omitzero"`
	Failing Figure[[]Client]  `json:"failing,omitzero"` // workers that are backing off after failures
	Keys    Figure[int]       `json:"keys,omitzero"`    // shard keys that are held by a member

	Success Figure[time.Time] `json:"last_success,omitzero"`  // start of the last successful --once or --once-per run
	By      string            `json:"by,omitempty"`           // the client of that run
	Tried   Figure[time.Time] `json:"tried,omitzero"`         // start of the first attempt after that run
	Failure *Failure          `json:"last_failure,omitempty"` // the latest failed attempt after that run
	Locks   []string          `json:"locks,omitempty"`        // lock paths, if the run held several
	Final   bool              `json:"final,omitempty"`        // no further run is due
}

// Failure describes a failed run.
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

// maxName limits the length of a client's name in bytes. The name is a znode value, in which other libraries
// store arbitrary data.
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

// Metric is a value that is known, unknown, or not applicable to the recipe. The zero Metric is not
// applicable.
type Figure[T any] struct {
	value          T
	applies, known bool
}

// Known returns a Metric with a known value.
func Seen[T any](value T) Figure[T] { return Figure[T]{value, true, true} }

func unknown[T any]() Figure[T] { return Figure[T]{applies: true} }

// knownIf returns a Metric that is unknown unless ok.
func seenIf[T any](value T, ok bool) Figure[T] {
	if !ok {
		return unknown[T]()
	}
	return Seen(value)
}

// timeIf is like knownIf, but treats a known zero time as not applicable.
func timeIf(t time.Time, ok bool) Figure[time.Time] {
	if ok && t.IsZero() {
		return Figure[time.Time]{}
	}
	return seenIf(t.UTC(), ok)
}

// Get returns the value and whether it is known.
func (f Figure[T]) Get() (T, bool) { return f.value, f.known }

// IsZero reports whether the metric is not applicable.
func (f Figure[T]) IsZero() bool { return !f.applies }

// MarshalJSON writes null for an unknown metric.
func (f Figure[T]) MarshalJSON() ([]byte, error) {
	if !f.known {
		return []byte("null"), nil
	}
	return json.Marshal(f.value)
}

// earlier returns the earlier of two times, ignoring a zero time.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}
