package recipelayout

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"
)

// HistorySuffix names the znode beside a lock that has its last runs.
const HistorySuffix = ".history"

// MaxHistory is the most runs that a history keeps.
const MaxHistory = 1000

// maxHistoryBytes keeps a history with long names well below the size of a request.
const maxHistoryBytes = 512 << 10

// RunStatus says how a command under a lock has ended.
type RunStatus string

// The ends of a run.
const (
	RunSucceeded   RunStatus = "ok"
	RunFailed      RunStatus = "failed"
	RunInterrupted RunStatus = "interrupted" // zooctl has got a signal
	RunTimedOut    RunStatus = "timed out"   // by --max-hold
	RunLost        RunStatus = "lost"        // the lock was lost
	RunAborted     RunStatus = "aborted"     // the command could not start, or its caller has ended it
)

// End is the end of a run.
type End struct {
	Status RunStatus     `json:"status"`
	Code   int           `json:"code"` // of the command
	Who    string        `json:"who"`
	At     time.Time     `json:"at"`
	Took   time.Duration `json:"took_ns"`
}

// Reason describes the end in a few words.
func (e End) Reason() string {
	if e.Status == RunFailed {
		return "exit code " + strconv.Itoa(e.Code)
	}
	return string(e.Status)
}

// PastRun is a run in a history. Its times are by the clock of the servers.
type PastRun struct {
	Began time.Time `json:"began"`
	Who   string    `json:"who"`
	Node  string    `json:"node"`  // of the holder
	Fence int64     `json:"fence"` // no other run has it
	End   *End      `json:"end,omitempty"`
}

// History is the value of PATH.history, as JSON.
type History struct {
	Runs []PastRun `json:"runs"` // the oldest first
}

// ErrNoHistory means that a znode has the name of a history, and other data.
var ErrNoHistory = errors.New("the znode has data that is no history of runs")

// ParseHistory parses the value of a history. An empty one has no runs.
func ParseHistory(data []byte) (History, error) {
	var h History
	if len(data) > 0 && (json.Unmarshal(data, &h) != nil || h.Runs == nil) {
		return History{}, ErrNoHistory
	}
	return h, nil
}

// With returns the last runs of h, at most keep, with run as the newest or in place of its earlier entry.
func (h History) With(run PastRun, keep int) History {
	runs := slices.Clone(h.Runs)
	if i := slices.IndexFunc(runs, func(r PastRun) bool { return r.Fence == run.Fence }); i >= 0 {
		runs[i] = run
	} else {
		runs = append(runs, run)
	}
	first, size := len(runs)-1, 0
	for ; first > 0 && len(runs)-first < min(keep, MaxHistory); first-- {
		const fixedBytes = 250
		if size += fixedBytes + 2*len(runs[first-1].Who) + len(runs[first-1].Node); size > maxHistoryBytes {
			break
		}
	}
	return History{runs[first:]}
}
