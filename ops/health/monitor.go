package health

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/ops"
)

// Config specifies which servers a [Monitor] queries, and how.
type Config struct {
	Ensemble    ops.Config // connection settings; ConnectTimeout limits the duration of a sample
	AdminPort   int        // port of each server's AdminServer, or 0 to skip it
	MetricsPort int        // port of each server's Prometheus endpoint, or 0 to skip it

	// Discover also queries the other servers in the member list, using Ensemble's credentials. A sample can
	// then take twice the ConnectTimeout.
	Discover bool
	// Alone makes [Monitor.Examine] check only that the configured servers serve clients and commit writes,
	// regardless of the other members.
	Alone bool
}

// Detail selects optional data to include in a sample besides the metrics.
type Detail struct {
	Clients  bool // each server's connections; slow if there are many
	Holdings bool // each session's ephemeral znodes and watches; slower still
}

// Monitor samples the servers of one ensemble, reusing its sessions between samples. It is not safe for
// concurrent use.
type Monitor struct {
	cfg           Config
	lookUp        quorum.LookUp
	awaitsDNS     bool      // the timeout is the default, which excludes the first DNS lookup
	servers       []string  // the configured addresses, or those in the SRV records
	targets       []*target // configured targets first, then discovered ones
	nextRound     round
	resolvedHosts map[string]bool // hosts that were looked up
}

// addressing holds the information needed to compare server addresses. The hosts map is copy-on-write.
type addressing struct {
	hosts  quorum.Hosts
	secure bool // clients use TLS
}

// round is the state shared by all targets during one sample.
type round struct {
	addressing

	configuredCount   int  // number of distinct configured addresses
	hadFailure        bool // a server failed in the last sample
	sawLeaderConflict bool // the last sample showed several leaders or epochs, as a load balancer can cause

	statisticsTimeout time.Duration // if not 0, a shorter limit for each query of optional data
}

// limitStatistics returns the context for a query of optional data.
func (r *round) limitStatistics(ctx context.Context) (context.Context, context.CancelFunc) {
	return await.WithOptionalTimeout(ctx, r.statisticsTimeout, context.DeadlineExceeded)
}

// Sample is the state of all servers at one time.
type Sample struct {
	Time time.Time // when the queries were sent
	// Servers has an entry for each address, in the order of the configuration; then come the discovered ones.
	// A name with several IP addresses has an entry for each. So does dns-srv://NAME for each of its records;
	// if none are known, its only entry has the DNS error.
	Servers []Server

	addressing addressing
	discovered bool // the sample was taken with Config.Discover
}

// NewMonitor returns a Monitor for cfg. It does not connect until the first sample is taken.
func NewMonitor(cfg Config) *Monitor {
	e := &cfg.Ensemble
	awaitsDNS := e.ConnectTimeout <= 0
	e.ConnectTimeout = cmp.Or(max(e.ConnectTimeout, 0), ops.DefaultConnectTimeout)

	// Report on the servers as they are, without waiting for them to start.
	e.Chroot = ""
	e.StartTimeout = 0
	e.Starting = nil

	// Allow commitNoop, which changes nothing.
	e.ReadOnly = false

	m := &Monitor{cfg: cfg, lookUp: dns.Resolve, awaitsDNS: awaitsDNS, resolvedHosts: make(map[string]bool)}
	m.nextRound.secure = e.TLS != nil
	return m
}

// Sample queries all servers concurrently. A server that does not answer within the ConnectTimeout has its
// Err set.
func (m *Monitor) Sample(ctx context.Context, detail Detail) *Sample {
	return m.Glance(ctx, detail, m.cfg.Ensemble.ConnectTimeout+time.Second)
}

// Glance is like [Monitor.Sample], but for polling: it waits at most timeout for answers. A slower server is
// reported with [ErrSilent] while its query continues in the background. Later calls do not wait for that
// server, but return its answer once it has arrived. If only its statistics are late, they are listed in
// [Server.Unseen] instead.
func (m *Monitor) Glance(ctx context.Context, detail Detail, timeout time.Duration) *Sample {
	if len(m.targets) == 0 && m.awaitsDNS {
		dns.AwaitFirst(ctx, m.cfg.Ensemble.Servers)
	}

	servers, err := m.lookUpServers(ctx, timeout)
	if err != nil {
		now := time.Now()
		unresolved := Server{Address: m.cfg.Ensemble.Servers[0], Time: now, Err: err, Metrics: make(Metrics)}
		return &Sample{Time: now, Servers: []Server{unresolved}, discovered: m.cfg.Discover}
	}

	recordsChanged := !slices.Equal(servers, m.servers)
	if recordsChanged || m.nextRound.hadFailure { // a server that failed may have a new address
		m.servers = servers
		m.buildTargets(ctx)
	}

	// Statistics must not use up the caller's time before the discovered servers have been asked.
	first := m.nextRound
	deadline, limited := ctx.Deadline()
	if limited && m.cfg.Discover {
		first.statisticsTimeout = time.Until(deadline) / 2
	}

	s := &Sample{Time: time.Now(), discovered: m.cfg.Discover}
	s.Servers = collect(ctx, m.targets, first, detail, timeout)
	m.resolveMembers(ctx, s)
	if m.cfg.Discover {
		found := m.discover(s)
		m.targets = append(m.targets, found...)
		s.Servers = append(s.Servers, collect(ctx, found, m.nextRound, detail, timeout)...)
		m.resolveMembers(ctx, s)
	}

	m.nextRound.hadFailure = slices.ContainsFunc(s.Servers, func(x Server) bool { return x.Err != nil })
	m.nextRound.sawLeaderConflict = s.Picture().hasLeaderConflict()
	return s
}

// collect queries targets concurrently and returns the results in the same order. It takes a copy of the
// round, because a request can outlive the sample.
func collect(ctx context.Context, targets []*target, r round, detail Detail, timeout time.Duration) []Server {
	for _, t := range targets {
		t.startQuery(ctx, detail, &r)
	}

	// This context ignores cancellation, because cancelling ctx already ends the requests themselves.
	expired, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()

	all := make([]Server, len(targets))
	for i, t := range targets {
		all[i] = t.awaitAnswer(expired.Done(), timeout)
	}
	return all
}

// Close closes the Monitor's sessions. A later sample opens new ones.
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
