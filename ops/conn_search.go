package ops

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/tcp"
)

const (
	// tcpLead is the time for one address to accept a connection before the next one is tried in parallel.
	tcpLead = 300 * time.Millisecond
	// minSessionLead is the minimum time for a server to open a session before the next one is asked in
	// parallel.
	minSessionLead = 500 * time.Millisecond
	// firstSilence is the time after which an address that accepts and stays silent gets another connection, and the
	// next address its first. Apache ZooKeeper forgets a connection that arrives while it loads its database. The
	// time doubles with each connection, since the server may only be slow.
	firstSilence = 3 * time.Second
	// outageDelay is the time without a server after which Config.NoServer is called. Most elections are shorter.
	outageDelay = 2 * time.Second
	// diagnosisInterval is the time after which a server that closes connections is asked for the reason again.
	diagnosisInterval = 5 * time.Second
)

// serverSearch finds a server for the session.
//
// It tries one address after the other, and lets slow attempts continue: the first server that answers wins,
// and the others close the sessions that they have created. Each request for an existing session moves it, so
// the winner is asked again if another server was asked after it.
type serverSearch struct {
	s                *zkTransport
	ctx              context.Context
	existing         bool
	headStart        time.Duration // time for a server to open a session before the next one is asked
	answers          chan *attempt
	pending          map[string]*attempt // the newest one at each address
	failures         map[string]failures // by address
	tcpLead          time.Duration
	lookUpLimit      time.Duration
	requests         atomic.Int32 // connect requests so far
	reportedStarting bool
	startedAt        time.Time
	readOnly         bool // servers in read-only mode will do
}

// stepTimeout returns the time limit for each step of an attempt.
func (f *serverSearch) stepTimeout() time.Duration {
	return max(f.s.c.cfg.ConnectTimeout, minSessionLead)
}

// failures summarizes the failed attempts at one address.
type failures struct {
	last        error
	final       bool // waiting does not help
	refused     int  // in a row
	silent      int  // connections that were not answered in time
	diagnosedAt time.Time
}

// connect finds a server and makes it that of the session.
func (s *zkTransport) connect() error {
	c := s.c
	if c.onReadOnlyServer() {
		c.markEnded(errReadOnlySession)
		return errReadOnlySession
	}
	if timeout := c.SessionTimeout(); timeout > 0 && !await.Pause(c.ctx, c.reconnects.nextDelay(timeout)) {
		return ErrClosed
	}
	f := s.newSearch()
	won := f.run()
	if won != nil && f.existing && won.resp.SessionID == c.SessionID() && won.number < f.requests.Load() {
		_ = won.conn.Close()
		c.mu.Lock()
		c.next = slices.Index(c.cfg.Servers, won.server)
		c.mu.Unlock()
		f = s.newSearch()
		f.headStart, f.tcpLead = f.stepTimeout(), f.stepTimeout() // this time, no other server is asked meanwhile
		won = f.run()
	}
	if won == nil {
		return ErrClosed
	}
	if err := s.adopt(won); err != nil {
		return err
	}
	if won.resp.ReadOnly {
		c.wg.Go(c.awaitQuorum)
	}
	return nil
}

func (s *zkTransport) newSearch() *serverSearch {
	cfg := &s.c.cfg
	share := max(cfg.ConnectTimeout/time.Duration(2*len(cfg.Servers)), minSessionLead)
	f := &serverSearch{
		s: s, existing: s.c.SessionID() != 0, headStart: min(share, firstSilence), tcpLead: tcpLead, lookUpLimit: share,
		startedAt: time.Now(),
		answers:   make(chan *attempt), pending: make(map[string]*attempt), failures: make(map[string]failures),
	}
	if f.existing {
		f.shortenTimeouts()
	}
	return f
}

// shortenTimeouts gives each server little more than its usual time, because the session's timeout is running.
func (f *serverSearch) shortenTimeouts() {
	usual := min(f.s.c.handshakeTime()*3/2, f.stepTimeout()/2)
	f.headStart = max(minSessionLead, usual)
	f.tcpLead = max(tcpLead, usual)
}

// run tries all servers repeatedly until one opens the session. It returns nil if the Conn has ended.
func (f *serverSearch) run() *attempt {
	c := f.s.c
	ctx, stop := context.WithCancel(c.ctx)
	defer stop() // ends the other attempts
	f.ctx = ctx
	var pause await.Backoff
	for reported := false; ctx.Err() == nil; {
		won, outlook := f.tryEachAddress()
		switch outlook {
		case permanent:
			c.giveUp()
		case starting:
			f.reportStarting()
		}
		if won == nil {
			won = f.wait(nil, pause.Next())
		}
		if won != nil {
			if reported {
				c.cfg.NoServer(nil)
			}
			return won
		}
		if c.cfg.NoServer != nil && (f.existing || c.cfg.Starting != nil) && time.Since(f.startedAt) >= outageDelay && ctx.Err() == nil {
			reported = true
			c.cfg.NoServer(c.connectError(ErrNoServer))
		}
		f.readOnly = c.cfg.ReadOnly && !f.existing
		f.lookUpLimit = min(2*f.lookUpLimit, f.stepTimeout())
		if f.existing {
			f.shortenTimeouts()
		}
	}
	return nil
}

// giveUp makes Dial fail. After the first connection, losses are waited out instead.
func (c *Conn) giveUp() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session.Timeout == 0 && c.fatalErr == nil {
		c.fatalErr = ErrNoServer
		close(c.changed)
		c.changed = make(chan struct{})
	}
}

// reportStarting calls Config.Starting once.
func (f *serverSearch) reportStarting() {
	if c := f.s.c; c.cfg.Starting != nil && !f.existing && !f.reportedStarting {
		f.reportedStarting = true
		c.cfg.Starting(c.connectError(ErrNoServer))
	}
}

// retryAdvice says whether it makes sense to try the servers again.
type retryAdvice int

const (
	unclear  retryAdvice = iota
	starting             // all refuse connections, or are unusable for another reason that may be temporary
	permanent
)

// tryEachAddress tries every address once. It returns the attempt that opened the session, or the outlook.
func (f *serverSearch) tryEachAddress() (won *attempt, all retryAdvice) {
	c := f.s.c
	all = permanent
	for range c.cfg.Servers {
		c.mu.Lock()
		server := c.cfg.Servers[c.next%len(c.cfg.Servers)]
		c.next++
		c.mu.Unlock()
		addrs, err := f.lookUp(server)
		if err != nil {
			c.recordServerErr(server, err)
			all = min(all, f.adviceForUnresolved(server, err))
		}
		for _, addr := range addrs {
			if f.pending[addr] != nil && !f.replacesSilent(addr) {
				all = unclear
				continue
			}
			if won := f.wait(f.startAttempt(server, addr), f.tcpLead); won != nil || f.ctx.Err() != nil {
				return won, unclear
			}
			all = min(all, f.adviceForAddress(addr))
		}
	}
	return nil, all
}

// replacesSilent reports whether an address is due for another connection beside the pending one, and counts that.
func (f *serverSearch) replacesSilent(addr string) bool {
	a, past := f.pending[addr], f.failures[addr]
	patience := firstSilence << min(past.silent, 10)
	if f.existing { // each request moves the session, and undoes the work of a slow server
		patience = max(patience, DefaultConnectTimeout, f.headStart)
	}
	if !a.isConnected() || time.Since(a.startedAt) < patience {
		return false
	}
	past.silent++
	f.failures[addr] = past
	return true
}

// adviceForAddress judges an address by its failed attempts.
func (f *serverSearch) adviceForAddress(addr string) retryAdvice {
	switch past := f.failures[addr]; {
	case past.final: // first, since a slow refusal always has a next attempt under way
		return permanent
	case f.pending[addr] != nil:
		return unclear
	case past.refused > 1 && f.s.c.cfg.StartTimeout == 0:
		return permanent
	case past.refused == 1:
		return unclear
	}
	return f.adviceForTemporary()
}

// adviceForUnresolved judges a server whose name has no address. A name that does not exist counts like a refused
// connection, since the names of starting servers may be registered late.
func (f *serverSearch) adviceForUnresolved(server string, err error) retryAdvice {
	past := f.failures[server]
	past.refused++
	if !isUnknownName(err) {
		past.refused = 0
	}
	f.failures[server] = past
	return f.adviceForAddress(server)
}

func isUnknownName(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}

// adviceForTemporary returns the outlook for a temporary failure.
func (f *serverSearch) adviceForTemporary() retryAdvice {
	if f.s.c.cfg.StartTimeout > 0 {
		return starting
	}
	return unclear
}

// lookUp returns the addresses of a server name in an order that spreads clients over the addresses of one
// family.
func (f *serverSearch) lookUp(server string) ([]string, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return nil, err
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return []string{server}, nil
	}
	ctx, cancel := context.WithTimeout(f.ctx, f.lookUpLimit)
	defer cancel()
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	first := ips[0].Unmap().Is4()
	rand.Shuffle(len(ips), func(i, j int) { ips[i], ips[j] = ips[j], ips[i] })
	slices.SortStableFunc(ips, func(a, b netip.Addr) int {
		switch at, bt := a.Unmap().Is4() == first, b.Unmap().Is4() == first; {
		case at == bt:
			return 0
		case at:
			return -1
		}
		return 1
	})
	var addrs []string
	for _, ip := range ips {
		addrs = append(addrs, net.JoinHostPort(ip.Unmap().String(), port))
	}
	return addrs, nil
}

// startAttempt starts an attempt, which sends its result to answers. It ends with the search, or when the server has
// closed a session that is not needed.
func (f *serverSearch) startAttempt(server, addr string) *attempt {
	past := f.failures[addr]
	a := &attempt{
		server: server, addr: addr, previousErr: past.last, connected: make(chan struct{}), startedAt: time.Now(),
		mayDiagnose: time.Since(f.startedAt) >= outageDelay/2 && time.Since(past.diagnosedAt) >= diagnosisInterval,
		readOnly:    f.readOnly && errors.Is(past.last, errReadOnlyServer),
	}
	f.pending[addr] = a
	f.s.c.wg.Go(func() {
		a.err = f.requestSession(a)
		select {
		case f.answers <- a:
			if a.err == nil {
				return
			}
		case <-f.ctx.Done():
		}
		a.abandon()
	})
	return a
}

// wait returns the attempt that opened the session. It returns nil when a has failed or its time is over, so
// that the next address is tried.
func (f *serverSearch) wait(a *attempt, lead time.Duration) *attempt {
	t := time.NewTimer(lead)
	defer t.Stop()
	var connected chan struct{}
	if a != nil {
		connected = a.connected
	}
	for {
		select {
		case got := <-f.answers:
			if f.pending[got.addr] == got {
				delete(f.pending, got.addr)
			}
			if got.err == nil {
				return got
			}
			f.recordFailure(got)
			if got == a {
				return nil
			}
		case <-connected:
			connected = nil
			if a.knownClose() == nil {
				f.s.c.recordServerErr(a.server, errMute) // replaced if it answers
			}
			t.Reset(f.headStart)
		case <-t.C:
			if connected != nil && a.knownClose() == nil {
				a.wasSilent = true
				f.s.c.recordServerErr(a.server, errNoAnswer)
			}
			return nil
		case <-f.ctx.Done():
			return nil
		}
	}
}

// recordFailure records the reason why an attempt has failed.
func (f *serverSearch) recordFailure(a *attempt) {
	past := f.failures[a.addr]
	if tcp.IsRefused(a.err) {
		f.s.c.forgetServerErr(a.server, past.last)
		if a.wasSilent {
			f.s.c.forgetServerErr(a.server, errNoAnswer)
		}
	}
	if a.mayDiagnose || (!f.existing && a.knownClose() == nil) {
		past.diagnosedAt = time.Now()
	}
	past.last, past.final = a.err, isFinal(a.err)
	past.refused++
	if !tcp.IsRefused(a.err) {
		past.refused = 0
	}
	f.failures[a.addr] = past
	f.s.c.recordServerErr(a.server, a.err)
}

// isFinal reports whether waiting does not help.
func isFinal(err error) bool {
	for _, e := range []error{ErrNotZooKeeper, ErrNeedsTLS, ErrNoTLS, ErrCertificate, errTLSLimits, ErrNoAuth} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// recordServerErr records why a server cannot be used. If one address of a name refuses connections, an answer from
// another address is the better reason.
func (c *Conn) recordServerErr(server string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if isKerberos(c.serverErrs[server]) && errors.Is(err, errNoAnswer) {
		return // the attempt waits for the KDC again
	}
	if isFinal(c.serverErrs[server]) && (errors.Is(err, errMute) || errors.Is(err, errNoAnswer)) {
		return // the next attempt has only begun
	}
	if c.serverErrs[server] == nil || isKerberos(err) || !tcp.IsRefused(err) {
		c.serverErrs[server] = err
	}
}

// forgetServerErr forgets a reason that the same address has replaced.
func (c *Conn) forgetServerErr(server string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil && errors.Is(c.serverErrs[server], err) {
		delete(c.serverErrs, server)
	}
}
