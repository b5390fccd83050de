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

// The states of a recipe.
const (
	Idle    State = "idle"    // no client or item
	Held    State = "held"    // a lock or semaphore has a holder
	Led     State = "led"     // an election has a leader
	Waiting State = "waiting" // clients or items wait, and nothing runs
	Running State = "running" // items, tasks or a barrier round are in progress
	Open    State = "open"    // a latch has opened
	Active  State = "active"  // a group or shard set has members
	Done    State = "done"    // the last --once or --once-per run succeeded
	Tried   State = "tried"   // the last run is still running, or its machine has died
	Failed  State = "failed"  // the last finished run failed
	Blocked State = "blocked" // clients wait for a znode that no session owns
	Stuck   State = "stuck"   // a client or an item is older than the limit passed to Collect
	Overdue State = "overdue" // the last success is older than the limit passed to Collect
	Unknown State = "unknown" // some of the recipe's znodes cannot be read
	Gone    State = "gone"    // the znodes were deleted; reported only by Changes
)

// Recipe is the status of one lock, queue, election or other recipe.
type Recipe struct {
	Path    string            `json:"path"`
	Kind    recipelayout.Kind `json:"kind"`
	State   State             `json:"state"`
	Trouble string            `json:"trouble,omitempty"` // why it is blocked, stuck, failed or overdue

	Holders Metric[[]Client] `json:"holders,omitzero"` // lock or permit holders, or the leader
	Members Metric[[]Client] `json:"members,omitzero"`
	// Since is the start time of the oldest holder, running item, round or closed latch.
	Since   Metric[time.Time] `json:"since,omitzero"`
	Oldest  Metric[time.Time] `json:"oldest,omitzero"` // arrival time of the first waiter or the oldest backlog item
	Waiters Metric[int]       `json:"waiters,omitzero"`
	Permits Metric[int]       `json:"permits,omitzero"`
	Needed  Metric[int]       `json:"needed,omitzero"`  // members or hits needed to open a barrier or latch
	Hits    Metric[int]       `json:"hits,omitzero"`    // times that a latch has been counted down
	Backlog Metric[int]       `json:"backlog,omitzero"` // items that are neither running nor delayed
	Running Metric[int]       `json:"running,omitzero"`
	Delayed Metric[int]       `json:"delayed,omitzero"`
	Done    Metric[int]       `json:"done,omitzero"`
	Dead    Metric[int]       `json:"dead,omitzero"` // items or tasks that have failed permanently
	Workers Metric[int]       `json:"workers,omitzero"`
	Failing Metric[[]Client]  `json:"failing,omitzero"` // workers that are backing off after failures, or whose health check fails
	Keys    Metric[int]       `json:"keys,omitzero"`    // shard keys that are held by a member

	FailingKeys []FailingKey `json:"failing_keys,omitempty"` // the longest failing first

	Success Metric[time.Time] `json:"last_success,omitzero"`  // start of the last successful --once or --once-per run
	By      string            `json:"by,omitempty"`           // the client that made the last successful run
	Process string            `json:"process,omitempty"`      // that client's HOST:PID, if By is a custom name
	Tried   Metric[time.Time] `json:"tried,omitzero"`         // start of the first attempt since the last success
	Failure *Failure          `json:"last_failure,omitempty"` // the latest failure since the last success
	Locks   []string          `json:"locks,omitempty"`        // lock paths, if the run held several
	Final   bool              `json:"final,omitempty"`        // a --once run has succeeded, so no further run is due

	// Finished is the number of items or tasks that have ever left a queue or pool. Only [Report.CountFinished] sets it.
	Finished Metric[int] `json:"-"`

	itemsDir   string    // the parent of a queue's items, or of a pool's payloads
	lastRecord time.Time // the latest start time in the --once or --once-per records
}

// FailingKey describes a shard key whose command keeps failing or cannot start.
type FailingKey struct {
	Key    string    `json:"key"`
	Who    string    `json:"who"`
	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
}

// Failure describes a failed run.
type Failure struct {
	At      time.Time `json:"at"`
	Who     string    `json:"who"`
	Process string    `json:"process,omitempty"` // the client's HOST:PID, if Who is a custom name
	Reason  string    `json:"reason"`
}

// Client is a holder, a leader or a member.
type Client struct {
	Who     string    `json:"who"`
	Since   time.Time `json:"since"`             // when it created its znode
	Session string    `json:"session,omitempty"` // "" for a persistent znode
}

// maxClientNameLen limits the length of a client's name in bytes. The name is a znode value, in which other libraries
// store arbitrary data.
const maxClientNameLen = 200

func newClient(who string, stat ops.Stat) Client {
	c := Client{Who: sanitizeName(who), Since: creationTime(stat)}
	if stat.EphemeralOwner != 0 {
		c.Session = fmt.Sprintf("0x%x", uint64(stat.EphemeralOwner))
	}
	return c
}

// sanitizeName truncates text from a znode to maxClientNameLen bytes, and replaces invalid UTF-8.
func sanitizeName(who string) string {
	if len(who) > maxClientNameLen {
		who = who[:maxClientNameLen] + "…"
	}
	return strings.ToValidUTF8(who, "\uFFFD")
}

func creationTime(stat ops.Stat) time.Time { return stat.Created().UTC() }

// Metric is a value that is known, unknown, or not applicable to the recipe. The zero Metric is not
// applicable.
type Metric[T any] struct {
	value          T
	applies, known bool
}

// KnownMetric returns a Metric with a known value.
func KnownMetric[T any](value T) Metric[T] { return Metric[T]{value, true, true} }

func unknown[T any]() Metric[T] { return Metric[T]{applies: true} }

// knownIf returns a Metric that is unknown unless ok.
func knownIf[T any](value T, ok bool) Metric[T] {
	if !ok {
		return unknown[T]()
	}
	return KnownMetric(value)
}

// knownTimeIf is like knownIf, but treats a known zero time as not applicable.
func knownTimeIf(t time.Time, ok bool) Metric[time.Time] {
	if ok && t.IsZero() {
		return Metric[time.Time]{}
	}
	return knownIf(t.UTC(), ok)
}

// Get returns the value and whether it is known.
func (m Metric[T]) Get() (T, bool) { return m.value, m.known }

// IsZero reports whether the metric is not applicable.
func (m Metric[T]) IsZero() bool { return !m.applies }

// MarshalJSON writes null for an unknown metric.
func (m Metric[T]) MarshalJSON() ([]byte, error) {
	if !m.known {
		return []byte("null"), nil
	}
	return json.Marshal(m.value)
}

// earlier returns the earlier of two times, ignoring a zero time.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}
