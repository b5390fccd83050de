package health

import (
	"context"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

const (
	// judgePause is the time between two samples that must both show two leaders. A change of leader takes less.
	judgePause = 500 * time.Millisecond
	// leastSecondLook is for servers that have just answered, if a silent one has used up the time limit.
	leastSecondLook = time.Second
	awaitPause      = 500 * time.Millisecond
)

// Examine takes a sample and judges it. Where the servers seem to have two leaders, it opens new sessions on
// those that serve, and looks again. Both looks share the time limit.
func (m *Monitor) Examine(ctx context.Context) (*Sample, Verdict) {
	s := m.Sample(ctx, Detail{})
	if m.cfg.Alone {
		return s, judgeAlone(s)
	}
	if !m.next.suspect {
		return s, Judge(s, nil)
	}
	latest := slices.MaxFunc(s.serving(), func(a, b Server) int { return a.Time.Compare(b.Time) })
	if !await.Pause(ctx, max(time.Until(latest.Time.Add(judgePause)), 0)) {
		return s, Judge(s, nil)
	}
	second := m.resampleServing(ctx, s, max(time.Until(s.Time.Add(m.cfg.Ensemble.ConnectTimeout)), leastSecondLook))
	return second, Judge(second, s)
}

// resampleServing returns the last sample with new answers from the servers that serve.
func (m *Monitor) resampleServing(ctx context.Context, last *Sample, limit time.Duration) *Sample {
	var serving []*target
	for i, x := range last.Servers {
		if x.Err == nil {
			serving = append(serving, m.targets[i])
		}
	}
	closeAll(serving)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers := m.collect(ctx, serving, Detail{}, limit+time.Second)
	s := *last
	s.Servers = slices.Clone(last.Servers)
	for i, x := range s.Servers {
		if x.Err == nil {
			s.Servers[i], answers = answers[0], answers[1:]
		}
	}
	return &s
}

// Await examines the servers until they are healthy, for limit at most. It returns the last examination that was
// not cut short, if there is one. With the limit 0 it examines them once.
func (m *Monitor) Await(ctx context.Context, limit time.Duration) (*Sample, Verdict) {
	if limit == 0 {
		return m.Examine(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	s, v := m.Examine(ctx)
	for v.Level != Healthy && await.Pause(ctx, awaitPause) {
		m.Close() // only a new session shows that a server still grants one
		if next, verdict := m.Examine(ctx); ctx.Err() == nil {
			s, v = next, verdict
		}
	}
	return s, v
}

// judgeAlone asks of each server only that it serves and commits.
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
