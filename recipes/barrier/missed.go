package barrier

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// A [Meeting] admits processes in groups called rounds, and stores only the highest admitted sequence number.
// A process that lost its session cannot infer from that number whether it was counted, because a round skips
// the numbers of processes whose znodes are gone. Each round therefore adds the numbers that it skips to a
// gap record.
//
// The gap record is a sibling of the barrier's znode. A child would count as a member of a double barrier and
// would prevent deleting the path, and the value of the barrier's own znode has a fixed format.

// gap is an inclusive range of skipped sequence numbers.
type gap struct{ first, last int64 }

// maxGaps limits the size of the gap record. Beyond it, the oldest gaps are merged into one range. A process
// that reconnects and finds its number in that range considers itself skipped and waits again.
const maxGaps = 500

// skippedByRound returns the sequence numbers that round skips. last is the highest sequence number that
// was admitted before this round.
func skippedByRound(round []recipelayout.Arrival, last int64) (gaps []gap) {
	for _, a := range round {
		if a.Order > last+1 {
			gaps = append(gaps, gap{last + 1, a.Order - 1})
		}
		last = a.Order
	}
	return gaps
}

func gapRecordPath(path string) string { return path + recipelayout.MeetingMissedSuffix }

// parseGapRecord returns the czxid of the barrier that a gap record belongs to, and the gaps. ok is false if
// data is not a gap record.
func parseGapRecord(data []byte) (created int64, gaps []gap, ok bool) {
	head, remaining, _ := strings.Cut(string(data), "\n")
	created, err := strconv.ParseInt(head, 10, 64)
	for field := range strings.FieldsSeq(remaining) {
		var g gap
		if _, err := fmt.Sscanf(field, "%d-%d", &g.first, &g.last); err != nil {
			return 0, nil, false
		}
		gaps = append(gaps, g)
	}
	return created, gaps, err == nil && len(gaps) > 0
}

// readGaps returns the recorded gaps, and whether there is a record.
func (m *Meeting) readGaps(ctx context.Context, c *ops.Conn) (gaps []gap, exists bool, err error) {
	data, _, err := c.Get(ctx, gapRecordPath(m.path))
	switch {
	case errors.Is(err, ops.ErrNoNode):
		return nil, false, nil
	case err != nil:
		return nil, false, err
	}

	created, gaps, ok := parseGapRecord(data)
	switch {
	case !ok:
		return nil, true, pathConflictError(m.path, "%s is reserved for this barrier but contains unrelated data", gapRecordPath(m.path))
	case created != m.parentCzxid: // left over from a deleted barrier at the same path
		return nil, true, nil
	}
	return gaps, true, nil
}

// deleteGapRecord deletes the gap record of a deleted barrier. Errors are ignored, because a leftover record is
// harmless.
func deleteGapRecord(ctx context.Context, c *ops.Conn, path string) {
	data, stat, _ := c.Get(ctx, gapRecordPath(path))
	if _, _, ok := parseGapRecord(data); !ok {
		return
	}
	if _, recreated, err := c.Exists(ctx, path); err == nil && !recreated {
		_ = c.Delete(ctx, gapRecordPath(path), stat.Version)
	}
}

// recordGapsOp returns the operation that adds gaps to the record.
func (m *Meeting) recordGapsOp(ctx context.Context, c *ops.Conn, more []gap) (wire.MultiOp, error) {
	gaps, exists, err := m.readGaps(ctx, c)
	gaps = append(gaps, more...)
	if extra := len(gaps) - maxGaps; extra > 0 {
		gaps[extra].first = gaps[0].first
		gaps = gaps[extra:]
	}

	data := fmt.Appendf(nil, "%d\n", m.parentCzxid)
	for _, g := range gaps {
		data = fmt.Appendf(data, "%d-%d\n", g.first, g.last)
	}

	if exists {
		return ops.SetOp(gapRecordPath(m.path), data, ops.Any), err
	}
	return ops.CreateOp(gapRecordPath(m.path), data, ops.CreateOptions{}), err
}

// errMayBeSkipped means that a round left no gap record, for example because the member that opened it lacked
// the permission.
var errMayBeSkipped = errtext.New(errMayBeCounted, "cannot tell whether this process passed the barrier: the barrier opened, but there is no record of which waiting processes it admitted")

// wasCounted reports whether a round counted this process's znode. It is called when the znode is gone and
// the barrier has advanced to or past its sequence number. n, last and version describe the barrier's
// current state.
func (m *Meeting) wasCounted(ctx context.Context, c *ops.Conn, n int, last int64, version int32) (bool, error) {
	gaps, _, err := m.readGaps(ctx, c)
	if errors.Is(err, ops.ErrNoAuth) { // treat an unreadable record as empty; the check below detects unrecorded gaps
		err = nil
	}
	if err != nil || countSkipped(gaps, m.sequence, m.sequence) > 0 {
		return false, err
	}

	// Each round writes the parent once and admits n sequence numbers. If the barrier has advanced further
	// than the rounds and recorded gaps explain, some round did not record its gaps.
	passed, rounds := last-m.lastAdmittedAtArrival-countSkipped(gaps, m.lastAdmittedAtArrival+1, last), int64(version-m.versionAtArrival)
	// This is not an equality check, because a write that only changed n also counts in rounds.
	if m.sequence != last && passed > rounds*int64(max(n, m.n)) {
		return false, errMayBeSkipped
	}
	return true, nil
}

// countSkipped returns how many sequence numbers in the given inclusive range fall into gaps.
func countSkipped(gaps []gap, first, last int64) (count int64) {
	for _, g := range gaps {
		count += max(0, min(g.last, last)-max(g.first, first)+1)
	}
	return count
}
