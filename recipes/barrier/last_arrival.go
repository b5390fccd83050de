package barrier

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/ops"
)

// The process that completes a round can close its session behind the opening. Its sequence number tells a new
// session whether it was counted. If it was not, because a member has just left, it arrives again: it has not waited
// yet, so it loses no more than if it had been started a moment later.

// isPlainRound reports whether the first n that wait form a round with this process, and without a gap to record.
// Processes of earlier releases do not record the gap that this one leaves if it has to arrive again.
func (m *Meeting) isPlainRound(waiting []arrival, last int64) bool {
	counted := countable(waiting, m.n)
	return len(counted) >= m.n && counted[m.n-1].order == last+int64(m.n) && m.number <= last+int64(m.n) &&
		!slices.ContainsFunc(waiting, arrival.admitsAll)
}

// openAndClose is openIfComplete for a plain round, with the close of the session.
func (m *Meeting) openAndClose(ctx context.Context, c *ops.Recipe, round []arrival) (through bool, err error) {
	m.closedEarly, m.closed, m.leftEarly = true, c.SessionID(), true
	_, found, err := c.CreateThenRead(session.LastWrite(ctx), m.openingOps(round, round, m.version), nil, []string{m.path, m.node})
	if !isConflict(err) {
		return err == nil, err
	}
	if len(found) == 0 || found[0].Err != nil || found[1].Err != nil {
		return false, nil
	}
	// Processes that arrive together all try to open, and all but one are refused.
	_, last, ok := recipelayout.ParseMeeting(found[0].Data)
	return ok && m.number <= last, nil
}
