package leasetime

import (
	"testing"
	"time"
)

// TestConfirmations: the timeout counts from the newest request that the leader knew of when
// it agreed on a write.
func TestConfirmations(t *testing.T) {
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
		{"pings alone prove nothing", func() {
			for s := 105.0; s <= 130; s += 5 {
				k.RecordReply(at(s))
			}
		}, at(100), at(100)},
		{"a write proves the ping that was reported before it", func() { k.RecordQuorumAck(at(130.5)) }, at(125), at(120)},
		{"a later write proves the next ping", func() { k.RecordQuorumAck(at(134)) }, at(130), at(125)},
		{"many writes", func() {
			for s := 134.0; s <= 150; s += 0.001 {
				k.RecordQuorumAck(at(s))
			}
		}, at(146), at(142)},
		{"an answer that comes late", func() { k.RecordQuorumAck(at(120)) }, at(146), at(142)},
	} {
		step.do()
		for account, times := range map[string][2]time.Duration{"follower": {k.followerBound, step.follower}, "observer": {k.observerBound, step.observer}} {
			if got, want := times[0], times[1]; got > want || got < want-2*k.minRequestSpacing() {
				t.Errorf("%s, %s: from %v, want %v", step.what, account, got, want)
			}
		}
		if len(k.answeredRequests) > 200 {
			t.Errorf("%s: %d instants are kept", step.what, len(k.answeredRequests))
		}
	}
	if got := k.EarliestTimeoutStart(); got != k.observerBound {
		t.Errorf("while it is unknown whether there are observers: from %v", got)
	}
	k.SetObservers(false)
	if k.EarliestTimeoutStart() != k.followerBound {
		t.Errorf("without observers: from %v", k.EarliestTimeoutStart())
	}
}

func TestDefaultTimeoutIsTheSmallestThatHoldsTheSum(t *testing.T) {
	t.Parallel()
	b := Budget{Timeout: time.Second}
	for b.ReportDelay()+b.MaxHeartbeatGap()+MaxStall+FailoverTime+DefaultGracePeriod > b.UsableTime() {
		b.Timeout += time.Second
	}
	if b.Timeout != DefaultTimeout {
		t.Errorf("the sum needs %v, the default is %v", b.Timeout, DefaultTimeout)
	}
}
