package recipelayout

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"
)

// The suffixes of the records beside a lock.
const (
	DoneSuffix  = ".done"  // the last run that has succeeded
	TriedSuffix = ".tried" // the last run since then
)

// ClientName returns an id as records and messages name a client: on one line, and too short to fill a znode.
func ClientName(id string) string { return fmt.Sprintf("%.256s", strings.ReplaceAll(id, "\n", " ")) }

// Run is the value of a record, as JSON. Its times are by the clock of the servers.
type Run struct {
	Began time.Time `json:"began"`
	Who   string    `json:"who"`
	// Tick is when the first client asked for the lock for this run. The period counts from it, so a wait, a
	// takeover or a retry does not shift the schedule. If it is missing, Began stands for it.
	Tick  time.Time `json:"tick,omitzero"`
	Paths []string  `json:"paths,omitempty"` // of the locks; if missing, the first lock and any others
	Once  bool      `json:"once,omitempty"`  // no further run is due

	Failure *End `json:"failure,omitempty"` // in PATH.tried: the last run that has ended

	// Copy marks a record FIRST.done that repeats the success of a job with several locks, for the releases up to
	// 5b216d0, which read no other. Covered is the record that was there before, if any.
	Copy    bool `json:"copy,omitempty"`
	Covered *Run `json:"covered,omitempty"`
}

// Own returns the record without a copy that covers it. It is zero if there is only the copy.
func (r Run) Own() Run {
	switch {
	case !r.Copy:
		return r
	case r.Covered != nil:
		return *r.Covered
	}
	return Run{}
}

// CopyOver returns the copy of r that takes the place of own, which may be zero. Release 44c269e does not know
// copies. It goes by tick and paths, so these stay those of own.
func (r Run) CopyOver(own Run) Run {
	if own.Began.IsZero() {
		return Run{Began: r.Began, Who: r.Who, Tick: time.Time{}.AddDate(0, 0, 1), Paths: r.Paths, Copy: true}
	}
	return Run{Began: r.Began, Who: r.Who, Tick: cmp.Or(own.Tick, own.Began), Paths: own.Paths, Once: own.Once, Copy: true, Covered: &own}
}

const stemHashBytes = 6

// RecordStem returns the path of the records of a job, without a suffix. Each set of locks has its own, since
// jobs may share a lock.
func RecordStem(locks []string) string {
	if len(locks) == 1 {
		return locks[0]
	}
	sum := sha256.Sum256([]byte(strings.Join(locks, "\n")))
	return fmt.Sprintf("%s.%x", locks[0], sum[:stemHashBytes])
}

// FirstLock returns the first of the locks from which RecordStem has made stem.
func FirstLock(stem string) string {
	dot := len(stem) - 2*stemHashBytes - 1
	if dot > 0 && stem[dot] == '.' && strings.Trim(stem[dot+1:], "0123456789abcdef") == "" {
		return stem[:dot]
	}
	return stem
}

// siblings are the znodes that a recipe keeps beside its path.
var siblings = [...]struct {
	suffix string
	kind   Kind
}{{DoneSuffix, Once}, {TriedSuffix, Once}, {QueueSideSuffix, Queue}, {KazooWaitersSuffix, Semaphore}}

// Beside recognizes a znode that a recipe keeps beside its path. It returns the name or path without its suffix,
// and the kind, which is "" for other znodes.
func Beside(name string) (stem string, kind Kind) {
	for _, s := range siblings {
		if stem, ok := strings.CutSuffix(name, s.suffix); ok {
			return stem, s.kind
		}
	}
	return "", ""
}

// Siblings returns the paths that Beside recognizes for a recipe at path.
func Siblings(path string) []string {
	var all []string
	for _, s := range siblings {
		all = append(all, path+s.suffix)
	}
	return all
}
