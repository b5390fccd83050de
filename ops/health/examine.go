package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

const (
	// resampleDelay is the time between two samples that must both show two leaders. A normal leader change
	// is faster.
	resampleDelay = 500 * time.Millisecond
	// minResampleTimeout is the minimum time allowed for the second sample, in case an unresponsive server
	// used up the timeout.
	minResampleTimeout = time.Second
	awaitPollInterval  = 500 * time.Millisecond
)

// Examine takes a sample and returns it with a verdict. If there appear to be two leaders, it samples the
// serving servers again on new sessions, to rule out a leader change. The second sample gets the rest of the
// connect timeout, but at least a second. Time spent waiting only for statistics does not count against its
// sessions.
func (m *Monitor) Examine(ctx context.Context) (*Sample, Verdict) {
	s := m.Sample(ctx, Detail{})
	if m.cfg.Alone {
		return s, judgeAlone(s)
	}
	if !m.nextRound.sawLeaderConflict {
		return s, Judge(s, nil)
	}

	latest := slices.MaxFunc(s.serving(), func(a, b Server) int { return a.Time.Compare(b.Time) })
	if !await.Sleep(ctx, max(time.Until(latest.Time.Add(resampleDelay)), 0)) {
		return s, Judge(s, nil)
	}
	second := m.resampleServing(ctx, s)
	return second, Judge(second, s)
}

// resampleServing returns a copy of last with fresh data for the servers that were serving.
func (m *Monitor) resampleServing(ctx context.Context, last *Sample) *Sample {
	var serving []*target
	var slowestTest time.Duration
	for i, x := range last.Servers {
		slowestTest = max(slowestTest, m.targets[i].testTook)
		if x.Err == nil {
			serving = append(serving, m.targets[i])
		}
	}

	// A silent admin port uses up the whole timeout. The sessions get that time back, so that distant servers do
	// not appear to be down. The statistics do not, so that the port delays the check only once.
	timeout := m.cfg.Ensemble.ConnectTimeout
	r := m.nextRound
	r.statisticsTimeout = max(time.Until(last.Time.Add(timeout)), minResampleTimeout)
	limit := max(timeout-slowestTest-resampleDelay, r.statisticsTimeout)

	closeAll(serving)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers := collect(ctx, serving, r, Detail{}, limit+time.Second)

	s := *last
	s.Servers = slices.Clone(last.Servers)
	for i, x := range s.Servers {
		if x.Err == nil {
			s.Servers[i], answers = answers[0], answers[1:]
		}
	}
	return &s
}

// errWaitExpired distinguishes the limit of [Monitor.Await] from the connect timeout. Only the connect timeout
// is long enough to show that a quorum is missing.
var errWaitExpired = fmt.Errorf("%w", context.DeadlineExceeded)

// Await calls [Monitor.Examine] until the verdict is healthy or limit has passed. It returns the last
// examination that reached a verdict in time, if there is one. If limit is 0, it examines once.
func (m *Monitor) Await(ctx context.Context, limit time.Duration) (*Sample, Verdict) {
	if limit == 0 {
		return m.Examine(ctx)
	}

	ctx, cancel := context.WithTimeoutCause(ctx, limit, errWaitExpired)
	defer cancel()

	s, v := m.Examine(ctx)
	for v.Level != Healthy && await.Sleep(ctx, awaitPollInterval) {
		m.Close() // reconnect, to verify that the servers still accept new sessions
		next, verdict := m.Examine(ctx)

		// If the limit cuts off only statistics, a healthy verdict still holds.
		interrupted := ctx.Err() != nil || timedOut(ctx)
		provenHealthy := verdict.Level == Healthy && !m.nextRound.sawLeaderConflict
		if !interrupted || provenHealthy {
			s, v = next, verdict
		}
	}
	return s, v
}

// judgeAlone returns the verdict for Config.Alone: each server only has to serve clients and commit writes.
func judgeAlone(s *Sample) Verdict {
	troubles := s.Picture().monitorFailures()
	for _, x := range s.Servers {
		if x.Err != nil && (troubles == nil || troubles[0].Level == Down) {
			troubles = append(troubles, Trouble{Down, x.Address, x.Err.Error()})
		}
	}
	if troubles == nil {
		return Verdict{Alone: true}
	}
	return Verdict{Level: troubles[0].Level, Troubles: troubles, Alone: true}
}
