// Package proxy implements the ZooKeeper proxy behind 'zooctl proxy'. It has one listener per server, reports
// the traffic as events and injects faults. Package relay forwards the frames.
package proxy

import (
	"context"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire/relay"
	"github.com/zooctl/zooctl/ops"
)

// requestOverhead is the number of bytes by which a request may exceed the maximum value size.
const requestOverhead = 1 << 20

// replyTimeout bounds the wait for the outstanding replies of a server that hangs.
const replyTimeout = 20 * time.Second

// Config describes a proxy.
type Config struct {
	Servers        []string // [Config.AwaitServer] replaces an SRV address with its servers
	TLS            *ops.TLS // for connections to the servers; nil disables TLS
	ConnectTimeout time.Duration
	MaxBuffer      int // the servers' jute.maxbuffer, if it is known
	ReadOnly       bool
	KeepValues     bool
	Faults         *fault.Injector
	Chroot         string // stripped from paths before rules and events see them

	// Observe receives every event. Problem receives messages that the user must see even without a trace.
	// Both are called from connection goroutines and must not block.
	Observe func(traffic.Event)
	Problem func(string)

	// CheckServer, if set, can reject a new connection to a server before a client's data is forwarded to it.
	CheckServer func(context.Context) error

	behindFixture bool
	srvAddress    string // where Servers came from, or ""
}

// Proxy forwards client connections to an ensemble.
type Proxy struct {
	cfg              Config
	relays           []*relay.Relay
	lastConnectionID *atomic.Int64 // shared with siblings

	ctx         context.Context // cancelled by Close
	cancel      context.CancelFunc
	disconnects sync.WaitGroup // disconnect and expire-after faults in progress
	outages     atomic.Int64   // number of disconnect faults that currently refuse connections

	advertisedAddrs []string // indexed by server; see advertisedAddresses

	mu           sync.Mutex
	silenced     map[int64]silencePeriod // by session ID
	outageTimers int                     // number of outages whose own duration has not elapsed
	outagesOver  chan struct{}           // closed when outageTimers drops to 0
}

// Start starts a proxy that forwards the connections accepted by listeners[i] to cfg.Servers[i].
func Start(listeners []net.Listener, cfg Config) *Proxy {
	return start(listeners, cfg, new(atomic.Int64))
}

// StartSibling starts a proxy for a test fixture's ensemble, which shares the fault rules and the observer of p.
// It must be closed separately.
func (p *Proxy) StartSibling(listeners []net.Listener, servers []string, chroot string) *Proxy {
	return start(listeners, Config{
		Servers:       servers,
		Chroot:        chroot,
		KeepValues:    p.cfg.KeepValues,
		Faults:        p.cfg.Faults,
		Observe:       p.cfg.Observe,
		Problem:       p.cfg.Problem,
		behindFixture: true,
	}, p.lastConnectionID)
}

func start(listeners []net.Listener, cfg Config, lastConnectionID *atomic.Int64) *Proxy {
	p := &Proxy{cfg: cfg, lastConnectionID: lastConnectionID, silenced: make(map[int64]silencePeriod), advertisedAddrs: advertisedAddresses(listeners, cfg.Chroot)}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	for i, address := range cfg.Servers {
		server := &upstream{address: address}
		p.relays = append(p.relays, relay.Start(listeners[i], relay.Config[*pendingRequest]{
			MaxRequest: cfg.MaxBuffer + requestOverhead,
			Linger:     replyTimeout, // trace the last reply even if the client disconnects without waiting for it
			Dial:       func(ctx context.Context) (net.Conn, error) { return server.dial(ctx, &cfg) },
			Accept: func(link *relay.Link) relay.Handler[*pendingRequest] {
				return &connection{proxy: p, link: link, server: server, id: p.lastConnectionID.Add(1)}
			},
		}))
	}
	return p
}

// Close shuts the proxy down, giving connections the grace period to finish. No events are reported after it
// returns.
func (p *Proxy) Close(grace time.Duration) {
	var closing sync.WaitGroup
	for _, r := range p.relays {
		closing.Go(func() { r.Close(grace) })
	}
	closing.Wait()
	p.cancel()
	p.disconnects.Wait()
}

// silencePeriod is the period during which a silence fault blocks a session's traffic without closing its
// connection. It lasts until the deadline, or until the context of the fault rule is done.
type silencePeriod struct {
	ctx   context.Context
	until time.Time
}

func (s silencePeriod) isActive() bool { return time.Now().Before(s.until) && s.ctx.Err() == nil }

// addSilence records a silence fault, so that it also applies when the session reconnects to any server.
func (p *Proxy) addSilence(session int64, s silencePeriod) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.silenced, func(_ int64, old silencePeriod) bool { return !old.isActive() })
	if session != 0 {
		p.silenced[session] = s
	}
}

func (p *Proxy) silenceOf(session int64) silencePeriod {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.silenced[session]
}
