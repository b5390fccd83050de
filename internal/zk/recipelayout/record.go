package recipelayout

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// Suffixes of the run records. A run record is a sibling znode of a lock that stores when a job last ran
// under the lock, so that --once and --once-per can skip the job.
const (
	DoneSuffix  = ".done"  // the last run that has succeeded
	TriedSuffix = ".tried" // the latest attempt since that success
)

// ClientName formats a client ID for records and messages, as a single line of at most 256 characters.
func ClientName(id string) string { return fmt.Sprintf("%.256s", strings.ReplaceAll(id, "\n", " ")) }

// RunRecord is the JSON value of a run record. Its times use the servers' clock.
type RunRecord struct {
	Began   time.Time `json:"began"`
	Who     string    `json:"who"`
	Process string    `json:"process,omitempty"` // HOST:PID of the client; omitted if it equals Who, the client's name
	// Tick is when the first client requested the lock for this run. The --once-per period is measured from
	// Tick, so that waiting, takeovers and retries do not shift the schedule. If it is zero, Began is used.
	Tick time.Time `json:"tick,omitzero"`
	// Paths lists the job's lock paths. If it is empty, the record applies to every job with the same first lock.
	Paths []string `json:"paths,omitempty"`

	Once bool `json:"once,omitempty"` // the job must not run again

	Failure *RunResult `json:"failure,omitempty"` // in PATH.tried, the outcome of the last finished attempt

	// Copy marks a record that a job with several locks left in the .done znode of its first lock. Covered is the
	// record that the copy replaced, if any. Both are only read: a stored copy must not make zooctl skip or repeat
	// the job that has this lock alone.
	Copy    bool       `json:"copy,omitempty"`
	Covered *RunRecord `json:"covered,omitempty"`
}

// ParseRunRecord parses the value of a run record. For a copy (see RunRecord.Copy), it returns the record that the
// copy replaced. If the copy replaced nothing, the record is zero and copyOnly is true.
func ParseRunRecord(data []byte) (r RunRecord, copyOnly bool, err error) {
	if err := json.Unmarshal(data, &r); err != nil {
		return RunRecord{}, false, err
	}

	if r.Copy {
		if r.Covered == nil {
			return RunRecord{}, true, nil
		}
		r = *r.Covered
	}

	if r.Tick.IsZero() {
		r.Tick = r.Began
	}
	return r, false, nil
}

const lockSetHashBytes = 6

// RecordBasePath returns the path of a job's run records, without the suffix. Each set of locks gets a separate
// path, since different jobs may share a lock.
func RecordBasePath(locks []string) string {
	if len(locks) == 1 {
		return locks[0]
	}
	sum := sha256.Sum256([]byte(strings.Join(locks, "\n")))
	return fmt.Sprintf("%s.%x", locks[0], sum[:lockSetHashBytes])
}

// FirstLock recovers the first lock's path from the result of RecordBasePath.
func FirstLock(stem string) string {
	dot := len(stem) - 2*lockSetHashBytes - 1
	if dot > 0 && stem[dot] == '.' && strings.Trim(stem[dot+1:], "0123456789abcdef") == "" {
		return stem[:dot]
	}
	return stem
}

// siblingSuffixes lists the suffixes of the znodes that recipes store next to their path.
var siblingSuffixes = [...]struct {
	suffix string
	kind   Kind
}{{DoneSuffix, Once}, {TriedSuffix, Once}, {QueueSiblingSuffix, Queue}, {KazooWaitersSuffix, Semaphore}}

// ParseSibling recognizes a znode that a recipe stores next to its path. It returns the name or path without
// the suffix, and the recipe kind. The kind is "" for other znodes.
func ParseSibling(name string) (stem string, kind Kind) {
	for _, s := range siblingSuffixes {
		if stem, ok := strings.CutSuffix(name, s.suffix); ok {
			return stem, s.kind
		}
	}
	return "", ""
}

// Siblings returns all paths that ParseSibling would attribute to a recipe at path.
func Siblings(path string) []string {
	var all []string
	for _, s := range siblingSuffixes {
		all = append(all, path+s.suffix)
	}
	return all
}
