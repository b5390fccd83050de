package barrier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// A process whose session has ended cannot tell from its sequence number whether it was counted: the rounds skip
// the numbers of processes that had gone. So a round that skips numbers records them.

// gap is the sequence numbers from first to last.
type gap struct{ first, last int64 }

// maxGaps limits the record. Older gaps are merged, so that a process that was away that long waits again.
const maxGaps = 500

// gapsBefore returns the numbers after last that a round skips.
func gapsBefore(round []arrival, last int64) (gaps []gap) {
	for _, a := range round {
		if a.order > last+1 {
			gaps = append(gaps, gap{last + 1, a.order - 1})
		}
		last = a.order
	}
	return gaps
}

func (m *Meeting) missedPath() string { return ops.Join(m.path, recipelayout.MeetingMissed) }

// readGaps returns the recorded gaps, and whether there is a record.
func (m *Meeting) readGaps(ctx context.Context, c *ops.Conn) (gaps []gap, exists bool, err error) {
	data, _, err := c.Get(ctx, m.missedPath())
	if errors.Is(err, ops.ErrNoNode) {
		return nil, false, nil
	}
	for field := range strings.FieldsSeq(string(data)) {
		var g gap
		if _, err := fmt.Sscanf(field, "%d-%d", &g.first, &g.last); err != nil {
			return nil, true, errOther(m.path, "%s has other data", m.missedPath())
		}
		gaps = append(gaps, g)
	}
	return gaps, true, err
}

// recordGaps returns the operation that adds gaps to the record.
func (m *Meeting) recordGaps(ctx context.Context, c *ops.Conn, more []gap) (wire.MultiOp, error) {
	gaps, exists, err := m.readGaps(ctx, c)
	gaps = append(gaps, more...)
	if extra := len(gaps) - maxGaps; extra > 0 {
		gaps[extra].first = gaps[0].first
		gaps = gaps[extra:]
	}
	var data []byte
	for _, g := range gaps {
		data = fmt.Appendf(data, "%d-%d\n", g.first, g.last)
	}
	if exists {
		return ops.SetOp(m.missedPath(), data, ops.Any), err
	}
	return ops.CreateOp(m.missedPath(), data, ops.CreateOptions{}), err
}

// wasCounted reports whether a round has counted the znode of this process, which is gone and whose turn is over.
func (m *Meeting) wasCounted(ctx context.Context, c *ops.Conn) (bool, error) {
	gaps, _, err := m.readGaps(ctx, c)
	skipped := slices.ContainsFunc(gaps, func(g gap) bool { return g.first <= m.number && m.number <= g.last })
	return err == nil && !skipped, err
}
