package recipelayout

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Names of the child znodes of barriers and countdown latches.
const (
	BarrierReady   = "ready" // its creation opens a double barrier
	LatchOpen      = "open"
	LatchHitPrefix = "h-" // name prefix of the znodes that count a latch down
)

// Contents of a double barrier's ready znode.
const (
	// ReadyAdmitsPrefix starts the second line, and is followed by the newest creation zxid that may pass.
	ReadyAdmitsPrefix = "admits up to zxid "
	// ReadySucceeded is the whole value if the barrier halts on failure and every member's command succeeded.
	ReadySucceeded = "succeeded"
)

// IsReadyValue reports whether data has the format of a double barrier's ready znode.
func IsReadyValue(data []byte) bool {
	return string(data) == ReadySucceeded || strings.Contains(string(data), "\n"+ReadyAdmitsPrefix)
}

// MeetingMissedSuffix is the suffix of the sibling znode that lists the sequence numbers skipped by a
// meeting's rounds. A meeting is a reusable barrier that releases processes in rounds of a fixed size.
const MeetingMissedSuffix = "-zooctl-missed"

// HaltOnFailureSuffix is appended to a double barrier member's value if the barrier halts at the first failure.
const HaltOnFailureSuffix = "\nhalts"

// ParseBarrierMember parses the value of a barrier member's znode.
func ParseBarrierMember(data []byte) (name string, haltsOnFailure bool) {
	return strings.CutSuffix(string(data), HaltOnFailureSuffix)
}

// LatchState is the state of a countdown latch.
type LatchState struct {
	Hits      int
	HasMarker bool // the znode that wakes the waiters exists
}

// ParseLatch turns the children of a latch into its state.
func ParseLatch(children []string) (s LatchState) {
	for _, name := range children {
		if strings.HasPrefix(name, LatchHitPrefix) {
			s.Hits++
		}
		s.HasMarker = s.HasMarker || name == LatchOpen
	}
	return s
}

// IsOpen reports whether waiters pass a latch that opens after n hits. The process that made the last hit may have been
// killed before it could create the marker.
func (s LatchState) IsOpen(n int) bool { return s.HasMarker || s.Hits >= n }

// ParseCount parses the value of a latch (the count needed to open it) or a semaphore (its number of
// permits).
func ParseCount(data []byte) (n int, ok bool) {
	n, err := strconv.Atoi(string(data))
	return n, err == nil && n > 0
}

// FormatMeeting returns the znode value for a meeting (a reusable barrier) of n processes. last is the
// sequence number of the last process that may pass.
func FormatMeeting(n int, last int64) []byte { return fmt.Appendf(nil, "%d %d", n, last) }

// ParseMeeting parses the output of FormatMeeting.
func ParseMeeting(data []byte) (n int, last int64, ok bool) {
	a, b, _ := strings.Cut(string(data), " ")
	n, ok = ParseCount([]byte(a))
	last, err := strconv.ParseInt(b, 10, 32)
	return n, last, ok && err == nil && last >= -1
}

// MeetingWaiters returns the processes among a meeting's children that have not passed yet, in arrival order. last is
// the result of [ParseMeeting]. The highest sequence number does not count, because the servers may repeat it.
func MeetingWaiters(children []string, last int64) (waiters []Arrival) {
	for _, name := range children {
		if n, ok := ParseMeetingSequence(name); ok && n > last && n < math.MaxInt32 {
			waiters = append(waiters, Arrival{name, n})
		}
	}
	SortArrivals(waiters)
	return waiters
}

// ParseMeetingSequence returns the sequence number from a meeting participant's znode name, which has the form
// UUID-NUMBER. It rejects the negative numbers that occur after the counter overflows.
func ParseMeetingSequence(name string) (int64, bool) {
	if len(name) != GUIDLength+1+SequenceDigits || name[GUIDLength] != '-' {
		return 0, false
	}
	n, err := strconv.ParseInt(name[GUIDLength+1:], 10, 64)
	return n, err == nil && n >= 0 && n <= math.MaxInt32
}
