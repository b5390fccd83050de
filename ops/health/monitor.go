package health

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Config says which servers to ask, and how.
type Config struct {
	Ensemble    ops.Config // its ConnectTimeout bounds a sample
	AdminPort   int        // the port of each server's AdminServer; 0 is none
	MetricsPort int        // the port of each server's Prometheus metrics; 0 is none
}

// Detail says what a sample has besides figures.
type Detail struct {
	Clients  bool // the connections of each server. A server with many takes time for them
	Holdings bool // what each session holds. This takes more time
}

// Monitor asks the servers of one ensemble, again and again. One sample is taken at a time.
type Monitor struct {
	cfg     Config
	targets []*target
}

// Sample is the state of all servers at one time.
type Sample struct {
	Time    time.Time // when they were asked
	Servers []Server  // in the order of the configuration
}

// NewMonitor returns a Monitor. It connects to nothing before the first sample.
func NewMonitor(cfg Config) *Monitor {
	e := &cfg.Ensemble
	e.ConnectTimeout = cmp.Or(max(e.ConnectTimeout, 0), ops.DefaultConnectTimeout)
	e.Chroot, e.StartTimeout, e.Starting = "", 0, nil // it asks servers, and waits for none
	m := &Monitor{cfg: cfg}
	for _, server := range e.Servers {
		m.targets = append(m.targets, &target{cfg: &m.cfg, address: server})
	}
	return m
}

// Sample asks all servers at once. It returns within the ConnectTimeout: a server that has not answered by
// then says so in its Err.
func (m *Monitor) Sample(ctx context.Context, detail Detail) *Sample {
	return m.Glance(ctx, detail, m.cfg.Ensemble.ConnectTimeout+time.Second)
}

// Glance is Sample for a caller that polls. It waits for patience at most, and only once for a server that
// hangs. Such a server has ErrSilent until a later Glance returns its answer.
func (m *Monitor) Glance(ctx context.Context, detail Detail, patience time.Duration) *Sample {
	s := &Sample{Time: time.Now(), Servers: make([]Server, len(m.targets))}
	for _, t := range m.targets {
		t.ask(ctx, detail)
	}
	over, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience) // the servers are left at the end of ctx
	defer cancel()
	for i, t := range m.targets {
		s.Servers[i] = t.told(over.Done(), patience)
	}
	return s
}

// judgePause is the time between two samples that must both show two leaders. A change of leader takes less.
const judgePause = 500 * time.Millisecond

// Examine takes a sample and judges it. Where two servers lead, it opens new sessions and looks again.
func (m *Monitor) Examine(ctx context.Context) (*Sample, Verdict) {
	s := m.Sample(ctx, Detail{})
	if len(s.Leaders()) < 2 || !ops.Pause(ctx, judgePause) {
		return s, Judge(s, nil)
	}
	m.Close()
	again := m.Sample(ctx, Detail{})
	return again, Judge(again, s)
}

// Close ends the sessions of the Monitor. A later sample opens new ones.
func (m *Monitor) Close() {
	var wg sync.WaitGroup
	for _, t := range m.targets {
		wg.Go(func() {
			t.drop()
			t.leave()
		})
	}
	wg.Wait()
}
