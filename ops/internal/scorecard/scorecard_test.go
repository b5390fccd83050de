package scorecard

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

const ms, sec, forever = time.Millisecond, time.Second, time.Hour

type score struct {
	success  float64       // percentage of the clients that got or kept a session
	p99      time.Duration // time to connect, without the outage
	requests float64       // session requests per client
}

type scenario struct {
	name string
	want score

	wantHandshakes float64 // TLS handshakes per client
	wantNoWarning  bool    // no client reports an outage

	clients        int
	every          time.Duration // time between new clients
	resume         bool          // the clients have sessions, and all lose their connections at the start
	sessionTimeout time.Duration
	startTimeout   time.Duration
	connectTimeout time.Duration
	deadline       time.Duration // of the context for Dial

	servers        int
	balancer       bool // there is one address, and each connection reaches a random server
	balancerIPs    int  // additional addresses of the balancer
	faults         []fault
	outage         time.Duration // no server works until then; afterwards, each session gets a new timeout
	roundTrip      time.Duration
	fsync          time.Duration // writes share an fsync, as on Apache ZooKeeper
	serial         time.Duration // instead, session requests are handled one at a time, as by a relay
	stall          time.Duration // the relay, or an isolated server, handles nothing until then
	maxClientCnxns int           // all clients are on one host
	tlsCost        time.Duration // a server's CPU time for one TLS handshake; 0 means plain connections
}

// Two scenarios are left out because nearly all their clients fail: the relay with a stall of 6 s, and the relay
// with three addresses. The relay tolerates two requests per client, but a balancer with a frozen backend needs five.
// Real servers batch session requests, and recover in both scenarios.
var scenarios = []scenario{
	{name: "healthy", want: score{100, 10 * ms, 1}, clients: 100, servers: 3},
	{name: "round trip of 300 ms", want: score{100, 700 * ms, 1.7}, clients: 600, servers: 3, roundTrip: 300 * ms},
	{name: "one of three dead", want: score{100, 900 * ms, 1}, clients: 100, servers: 3, faults: []fault{{1, dead, forever}}},
	{name: "one of three frozen", want: score{100, 900 * ms, 1.4}, clients: 1500, servers: 3, faults: []fault{{1, frozen, forever}}},
	{name: "two of five frozen", want: score{100, 1100 * ms, 1.9}, clients: 300, servers: 5, faults: []fault{{2, frozen, forever}}},
	{name: "dead backend", want: score{100, 2 * sec, 1}, clients: 300, servers: 3, balancer: true, faults: []fault{{1, dead, forever}}},
	{name: "frozen backend", want: score{99, 4500 * ms, 1.6}, clients: 3000, servers: 3, balancer: true, faults: []fault{{1, frozen, forever}}},
	{name: "frozen backend and a short deadline", want: score{96, 2 * sec, 1.6}, clients: 300, deadline: 2 * sec,
		servers: 3, balancer: true, faults: []fault{{1, frozen, forever}}},
	{name: "frozen backend and a cron job", want: score{100, 13 * sec, 1.6}, clients: 300, startTimeout: 24 * sec,
		servers: 3, balancer: true, faults: []fault{{1, frozen, forever}}},
	{name: "loading for 3 s", want: score{100, 2600 * ms, 2.5}, clients: 300, servers: 1, faults: []fault{{1, loading, 3 * sec}}, outage: 3 * sec},
	{name: "loading for 20 s", want: score{100, 3100 * ms, 8}, clients: 100, every: 50 * ms, startTimeout: 60 * sec,
		servers: 1, faults: []fault{{1, loading, 20 * sec}}, outage: 20 * sec},
	{name: "stall of 3 s", want: score{100, 100 * ms, 2}, clients: 100, every: 1, servers: 1, faults: []fault{{1, frozen, 3 * sec}}, outage: 3 * sec},
	{name: "fsync of 0.8 s", want: score{100, 1700 * ms, 1}, clients: 160, every: 125 * ms, servers: 1, fsync: 800 * ms, maxClientCnxns: 60},
	{name: "fsync of 1.5 s", want: score{100, 3100 * ms, 1.5}, clients: 480, every: 125 * ms, servers: 1, fsync: 1500 * ms, maxClientCnxns: 60},
	{name: "fsync of 1.5 s on three servers", want: score{100, 3100 * ms, 3.1}, clients: 160, every: 125 * ms, servers: 3, fsync: 1500 * ms, maxClientCnxns: 60},
	{name: "relay", want: score{100, 2500 * ms, 1.1}, clients: 300, every: 400 * ms, servers: 1, serial: 200 * ms, stall: 2500 * ms},
	{name: "2000 resume on three servers", want: score{100, 15 * sec, 10}, clients: 2000, resume: true,
		servers: 3, serial: 2 * ms, faults: []fault{{3, refusing, 4 * sec}, {3, electing, 5 * sec}}, outage: 5 * sec},
	{name: "200 resume on one slow server", want: score{100, 12 * sec, 3}, clients: 200, resume: true,
		servers: 1, serial: 20 * ms, faults: []fault{{1, refusing, 5 * sec}}, outage: 5 * sec},
	{name: "resume with a frozen backend", want: score{100, 8500 * ms, 1.7}, clients: 300, resume: true,
		servers: 3, balancer: true, faults: []fault{{1, frozen, forever}}},
	{name: "resume with a frozen leader", want: score{100, sec, 70}, clients: 60, resume: true,
		servers: 3, faults: []fault{{1, frozen, forever}, {3, electing, 10 * sec}}, outage: 10 * sec},
	{name: "sessions of 1.4 s", want: score{100, 600 * ms, 1}, clients: 100, resume: true, sessionTimeout: 1400 * ms,
		servers: 1, faults: []fault{{1, refusing, 4500 * ms}}, outage: 4500 * ms},
	{name: "sessions of 0.2 s", want: score{100, 200 * ms, 1}, clients: 30, resume: true, sessionTimeout: 200 * ms,
		servers: 1, faults: []fault{{1, refusing, 4 * sec}}, outage: 4 * sec},
	{name: "no quorum for 10 minutes", want: score{100, 3500 * ms, 1050}, clients: 10, resume: true,
		servers: 3, faults: []fault{{3, electing, 600 * sec}}, outage: 600 * sec},
	{name: "loading for 10 minutes", want: score{100, 3500 * ms, 650}, clients: 10, startTimeout: forever,
		servers: 3, faults: []fault{{3, loading, 600 * sec}}, outage: 600 * sec},
}

func TestScorecard(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	session.SimulatedNow = func() time.Duration { return time.Since(time.Unix(0, 0)) }
	for i, s := range slices.Concat(scenarios, tlsScenarios) {
		s.roundTrip, s.fsync = cmp.Or(s.roundTrip, ms), cmp.Or(s.fsync, 2*ms)
		t.Run(s.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := &ensemble{scenario: s, balancers: make(map[uint16]*rand.Rand)}
				if s.tlsCost > 0 {
					e.serverTLS = newServerTLS(t)
				}
				session.SimulatedDial = e.dial

				got := e.runClients(i)
				t.Logf("success %.2f%%, p99 %v, %.2f requests per client", got.success, got.p99.Round(ms), got.requests)
				assert.GreaterOrEqual(t, got.success, s.want.success, "percentage of connected clients")
				assert.LessOrEqual(t, got.p99, s.want.p99, "99th percentile of the time to connect")
				assert.LessOrEqual(t, got.requests, s.want.requests, "session requests per client")
				if s.tlsCost > 0 {
					handshakes := float64(e.handshakes) / float64(s.clients)
					t.Logf("%.2f TLS handshakes per client", handshakes)
					assert.LessOrEqual(t, handshakes, s.wantHandshakes, "TLS handshakes per client")
				}
				if s.wantNoWarning {
					assert.Zero(t, e.warnedClients, "clients that reported an outage")
				}
				if s.balancer && s.tlsCost == 0 { // a queue of TLS handshakes is worth a warning
					assert.Less(t, e.warnedClients, s.clients/10, "clients that reported an outage")
				}
				if s.outage > time.Minute {
					assert.LessOrEqual(t, float64(e.conns)/float64(s.clients*s.servers)/s.outage.Seconds(), 0.75, "connections per second, client and server")
				}
			})
		})
	}
}

// runClients runs the scenario. Each client gets its own addresses in the subnet, because sessions with the same
// servers share a reconnect limiter.
func (e *ensemble) runClients(subnet int) score {
	var wg sync.WaitGroup
	var times []time.Duration
	if !e.resume {
		e.began = time.Now()
	}

	for client := range e.clients {
		cfg := ops.Config{SessionTimeout: e.sessionTimeout, StartTimeout: e.startTimeout, ConnectTimeout: e.connectTimeout}
		if e.serverTLS != nil {
			cfg.TLS = &ops.TLS{Roots: []*x509.Certificate{e.serverTLS.Certificates[0].Leaf}, ServerName: "*"}
		}
		warn := sync.OnceFunc(func() { e.locked(func() { e.warnedClients++ }) })
		if cfg.NoServer = func(error) { warn() }; e.startTimeout > 0 {
			cfg.Starting = cfg.NoServer
		}
		for server := range e.servers {
			if server <= e.balancerIPs || !e.balancer {
				cfg.Servers = append(cfg.Servers, fmt.Sprintf("127.0.%d.%d:%d", subnet, server+1, client+1))
			}
		}

		wg.Go(func() {
			started := time.Now()
			if at, ok := e.connect(cfg); ok {
				e.locked(func() { times = append(times, min(at.Sub(started), at.Sub(e.began)-e.outage)) })
			}
		})
		if !e.resume {
			time.Sleep(cmp.Or(e.every, 10*ms))
		}
	}

	if e.resume {
		time.Sleep(sec)
		e.locked(func() {
			e.began, e.requests, e.conns, e.handshakes = time.Now(), 0, 0, 0
			for _, s := range e.sessions {
				s.conn.Close()
			}
		})
	}

	wg.Wait()
	time.Sleep(2 * forever) // let the abandoned attempts finish
	synctest.Wait()

	slices.Sort(times)
	n := float64(e.clients)
	return score{100 * float64(len(times)) / n, append(times, forever)[len(times)*99/100], float64(e.requests) / n}
}

// connect returns when a client last became connected, and whether it stayed connected.
func (e *ensemble) connect(cfg ops.Config) (at time.Time, ok bool) {
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(e.deadline, forever))
	defer cancel()

	c, err := ops.Dial(ctx, cfg)
	if err != nil {
		return at, false
	}
	defer c.Close()

	if !e.resume {
		return time.Now(), true
	}
	for end := time.After(e.outage + c.SessionTimeout() + 4*sec); ; at = time.Now() {
		select {
		case <-c.Changed():
		case <-end:
			return at, c.Connected()
		}
	}
}
