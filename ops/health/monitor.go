package health

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/quorum"
)

// Config says which servers to ask, and how.
type Config struct {
	Ensemble    ops.Config // its ConnectTimeout bounds a sample
	AdminPort   int        // the port of each server's AdminServer; 0 is none
	MetricsPort int        // the port of each server's Prometheus metrics; 0 is none

	// Discover also asks the members that the servers name, with the identities of Ensemble. A sample can then
	// take twice the ConnectTimeout.
	Discover bool
	// Alone makes [Monitor.Examine] ask only whether the named servers serve and commit, whatever the others do.
	Alone bool
}

// Detail says what a sample has besides figures.
type Detail struct {
	Clients  bool // the connections of each server. A server with many takes time for them
	Holdings bool // what each session holds. This takes more time
}

// Monitor asks the servers of one ensemble, again and again. One sample is taken at a time.
type Monitor struct {
	cfg     Config
	lookUp  quorum.LookUp
	targets []*target // the named ones first
	next    round
	names   map[string]bool // hosts that were looked up
}

// reach says how addresses are compared. Its map is replaced, never changed.
type reach struct {
	hosts  quorum.Hosts
	secure bool // clients use TLS
}

// round is what all targets of one sample need to know.
type round struct {
	reach

	named   int  // addresses of the configuration
	trouble bool // a server failed in the last sample
	suspect bool // the last sample contradicted itself, as if an address led to several servers
}

// Sample is the state of all servers at one time.
type Sample struct {
	Time time.Time // when they were asked
	// Servers has an entry for each address, in the order of the configuration; then come the discovered ones.
	// A name with several IP addresses has an entry for each.
	Servers []Server

	reach      reach
	discovered bool // Config.Discover
}

// NewMonitor returns a Monitor. It connects to nothing before the first sample.
func NewMonitor(cfg Config) *Monitor {
	e := &cfg.Ensemble
	e.ConnectTimeout = cmp.Or(max(e.ConnectTimeout, 0), ops.DefaultConnectTimeout)
	e.Chroot, e.StartTimeout, e.Starting = "", 0, nil // it asks servers, and waits for none
	e.ReadOnly = false                                // its one transaction changes nothing
	m := &Monitor{cfg: cfg, names: make(map[string]bool)}
	m.next.secure = e.TLS != nil
	m.lookUp = func(ctx context.Context, host string) ([]netip.Addr, error) {
		return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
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
	if len(m.targets) == 0 || m.next.trouble { // a server that failed may have a new address
		m.buildTargets(ctx)
	}
	s := &Sample{Time: time.Now(), discovered: m.cfg.Discover}
	s.Servers = m.collect(ctx, m.targets, detail, patience)
	m.resolveMembers(ctx, s)
	if m.cfg.Discover {
		found := m.discover(s)
		m.targets = append(m.targets, found...)
		s.Servers = append(s.Servers, m.collect(ctx, found, detail, patience)...)
		m.resolveMembers(ctx, s)
	}
	m.next.trouble = slices.ContainsFunc(s.Servers, func(x Server) bool { return x.Err != nil })
	m.next.suspect = s.Picture().contradictory()
	return s
}

// collect asks some targets at once.
func (m *Monitor) collect(ctx context.Context, targets []*target, detail Detail, patience time.Duration) []Server {
	r := m.next // a copy, since a question can outlast the sample
	for _, t := range targets {
		t.ask(ctx, detail, &r)
	}
	over, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience) // the servers are left at the end of ctx
	defer cancel()
	all := make([]Server, len(targets))
	for i, t := range targets {
		all[i] = t.awaitAnswer(over.Done(), patience)
	}
	return all
}

// Close ends the sessions of the Monitor. A later sample opens new ones.
func (m *Monitor) Close() { closeAll(m.targets) }

func closeAll(targets []*target) {
	var wg sync.WaitGroup
	for _, t := range targets {
		wg.Go(func() {
			t.cancelPending()
			t.closeSession()
		})
	}
	wg.Wait()
}
