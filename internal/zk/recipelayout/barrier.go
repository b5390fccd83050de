package recipelayout

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// The children of barriers and latches.
const (
	BarrierReady = "ready" // its creation opens a double barrier
	LatchOpen    = "open"
	LatchHit     = "h-" // the prefix of a hit
)

// The value of the ready znode of a double barrier.
const (
	ReadyAdmits    = "admits up to zxid " // begins its second line
	ReadySucceeded = "succeeded"          // all of it, once the commands of a round that halts have succeeded
)

// IsReadyValue reports whether a double barrier has written this value to its ready znode.
func IsReadyValue(data []byte) bool {
	return string(data) == ReadySucceeded || strings.Contains(string(data), "\n"+ReadyAdmits)
}

// MeetingMissedSuffix names the sibling of a meeting that has the sequence numbers that its rounds have skipped.
const MeetingMissedSuffix = "-zooctl-missed"

// HaltMark ends the value of a member of a double barrier that halts at the first failure.
const HaltMark = "\nhalts"

// Count parses the value of a latch or a semaphore: the hits that open it, or its permits.
func Count(data []byte) (n int, ok bool) {
	n, err := strconv.Atoi(string(data))
	return n, err == nil && n > 0
}

// FormatMeeting returns the value of a meeting of n processes. last is the sequence number of the last process
// that may pass.
func FormatMeeting(n int, last int64) []byte { return fmt.Appendf(nil, "%d %d", n, last) }

// ParseMeeting reads what FormatMeeting writes.
func ParseMeeting(data []byte) (n int, last int64, ok bool) {
	a, b, _ := strings.Cut(string(data), " ")
	n, ok = Count([]byte(a))
	last, err := strconv.ParseInt(b, 10, 32)
	return n, last, ok && err == nil && last >= -1
}

// MeetingNumber parses the name of a process in a meeting: an id, a dash and the sequence number. It refuses the
// negative numbers that follow the greatest int32.
func MeetingNumber(name string) (int64, bool) {
	if len(name) != GUIDLength+1+SequenceDigits || name[GUIDLength] != '-' {
		return 0, false
	}
	n, err := strconv.ParseInt(name[GUIDLength+1:], 10, 64)
	return n, err == nil && n >= 0 && n <= math.MaxInt32
}
