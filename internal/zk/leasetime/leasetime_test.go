package leasetime

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A ping reply from a follower does not prove that the leader has extended the session. The client may therefore move
// its estimate of the expiry time forward only after a later write has been committed.
func TestEstimatedSessionExpiryAdvancesOnlyAfterWriteIsCommitted(t *testing.T) {
	t.Parallel()
	const timeout = 16 * time.Second
	at := func(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }
	var k ExpiryTracker
	k.RecordConnect(at(100), timeout)

	for _, step := range []struct {
		what               string
		do                 func()
		follower, observer time.Duration
	}{
		{"pings without a write", func() {
			for s := 105.0; s <= 130; s += 5 {
				k.RecordReply(at(s))
			}
		}, at(100), at(100)},
		{"a write confirms an earlier ping", func() { k.RecordQuorumAck(at(130.5)) }, at(125), at(120)},
		{"a later write confirms the next ping", func() { k.RecordQuorumAck(at(134)) }, at(130), at(125)},
		{"many writes", func() {
			for s := 134.0; s <= 150; s += 0.001 {
				k.RecordQuorumAck(at(s))
			}
		}, at(146), at(142)},
		{"a late reply", func() { k.RecordQuorumAck(at(120)) }, at(146), at(142)},
	} {
		step.do()

		for role, times := range map[string][2]time.Duration{"follower": {k.followerBound, step.follower}, "observer": {k.observerBound, step.observer}} {
			got, want := times[0], times[1]
			assert.LessOrEqual(t, got, want, "%s: %s bound", step.what, role)
			assert.GreaterOrEqual(t, got, want-2*k.minRequestSpacing(), "%s: %s bound", step.what, role)
		}
		assert.LessOrEqual(t, len(k.answeredRequests), 200, "%s: number of stored request times", step.what)
	}

	assert.Equal(t, k.observerBound, k.EarliestTimeoutStart(), "EarliestTimeoutStart when there may be observers")
	k.SetObservers(false)
	assert.Equal(t, k.followerBound, k.EarliestTimeoutStart(), "EarliestTimeoutStart without observers")
}

// The timeout must also leave time for heartbeats and for the graceful shutdown of a job.
func TestDefaultSessionTimeoutIsJustLongEnoughForWorstCaseFailover(t *testing.T) {
	t.Parallel()
	b := Budget{Timeout: time.Second}
	for b.ReportDelay()+b.MaxHeartbeatGap()+MaxStall+FailoverTime+DefaultGracePeriod > b.UsableTime() {
		b.Timeout += time.Second
	}
	assert.Equal(t, DefaultTimeout, b.Timeout, "smallest timeout that covers all delays")
}
