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
	// tcpHeadStart is how long an address gets to accept a connection before the next one is tried in
	// parallel.
	tcpHeadStart = 300 * time.Millisecond
	// minSessionHeadStart is the minimum time for a server to open a session before the next one is asked in
	// parallel.
	minSessionHeadStart = 500 * time.Millisecond
	// initialSilenceTimeout is how long a server may stay silent after accepting a connection. After that,
	// the search moves on to the next address and may also open a second connection to this one, because
	// Apache ZooKeeper forgets connections that arrive while it loads its database. The timeout doubles with
	// each connection, since the server may just be slow.
	initialSilenceTimeout = 3 * time.Second
	// outageReportDelay is the time without a server after which Config.NoServer is called. Most elections are shorter.
	outageReportDelay = 2 * time.Second
	// diagnosisInterval is the minimum time between attempts to find out why a server closes connections.
	diagnosisInterval = 5 * time.Second
)

// serverSearch finds a server for the session.
//
// It starts staggered attempts, as in Happy Eyeballs, and lets slow ones continue. The first server to
// respond wins, and the other attempts close any sessions that they created. Every connect request for an
// existing session moves the session to that server. So if a request went to another server after the
// winner's, the winner must be contacted again.
type serverSearch struct {
	transport        *zkTransport
	ctx              context.Context
	resuming         bool          // reconnecting an existing session rather than opening a new one
	sessionHeadStart time.Duration // time for a server to open a session before the next one is asked
	finishedAttempts chan *connectAttempt
	pending          map[string]*connectAttempt // latest unfinished attempt for each address
	failures         map[string]addressFailures // by address
	tcpHeadStart     time.Duration
	dnsTimeout       time.Duration
	requestCount     atomic.Int32 // connect requests so far
	reportedStarting bool
	startedAt        time.Time
	readOnly         bool // accept servers in read-only mode
}

// stepTimeout returns the time limit for each step of an attempt.
func (f *serverSearch) stepTimeout() time.Duration {
	return max(f.transport.c.cfg.ConnectTimeout, minSessionHeadStart)
}

// addressFailures summarizes the failed attempts at one address.
type addressFailures struct {
	lastErr         error
	permanent       bool // retrying cannot help
	refusedCount    int  // consecutive refused connections
	unansweredCount int  // connections that were not answered in time
	diagnosedAt     time.Time
}

// connect finds a server and attaches the session to it.
func (s *zkTransport) connect() error {
	c := s.c
	if c.onReadOnlyServer() {
		c.markEnded(errReadOnlySession)
		return errReadOnlySession
	}
	if timeout := c.SessionTimeout(); timeout > 0 && !await.Sleep(c.ctx, c.reconnects.nextDelay(timeout)) {
		return ErrClosed
	}
	f := s.newSearch()
	winner := f.run()
	if winner != nil && f.resuming && winner.resp.SessionID == c.SessionID() && winner.requestNumber < f.requestCount.Load() {
		_ = winner.conn.Close()
		c.mu.Lock()
		c.nextServer = slices.Index(c.cfg.Servers, winner.server)
		c.mu.Unlock()
		f = s.newSearch()
		f.sessionHeadStart, f.tcpHeadStart = f.stepTimeout(), f.stepTimeout() // this time, no other server is asked meanwhile
		winner = f.run()
	}
	if winner == nil {
		return ErrClosed
	}
	if err := s.adoptConnection(winner); err != nil {
		return err
	}
	if winner.resp.ReadOnly {
		c.wg.Go(c.abandonWhenQuorumReturns)
	}
	return nil
}

func (s *zkTransport) newSearch() *serverSearch {
	cfg := &s.c.cfg
	share := max(cfg.ConnectTimeout/time.Duration(2*len(cfg.Servers)), minSessionHeadStart)
	f := &serverSearch{
		transport: s, resuming: s.c.SessionID() != 0, sessionHeadStart: min(share, initialSilenceTimeout), tcpHeadStart: tcpHeadStart, dnsTimeout: share,
		startedAt:        time.Now(),
		finishedAttempts: make(chan *connectAttempt), pending: make(map[string]*connectAttempt), failures: make(map[string]addressFailures),
	}
	if f.resuming {
		f.shortenTimeouts()
	}
	return f
}

// shortenTimeouts bases each server's head start on the usual handshake time, because an existing session
// must reconnect before it expires.
func (f *serverSearch) shortenTimeouts() {
	usual := min(f.transport.c.handshakeTime()*3/2, f.stepTimeout()/2)
	f.sessionHeadStart = max(minSessionHeadStart, usual)
	f.tcpHeadStart = max(tcpHeadStart, usual)
}

// run tries all servers repeatedly until one opens the session. It returns nil if the Conn has ended.
func (f *serverSearch) run() *connectAttempt {
	c := f.transport.c
	ctx, stop := context.WithCancel(c.ctx)
	defer stop() // cancels the other attempts
	f.ctx = ctx
	var pause await.Backoff
	for reported := false; ctx.Err() == nil; {
		winner, outlook := f.tryEachAddress()
		switch outlook {
		case outlookPermanent:
			c.failDial()
		case outlookStarting:
			f.reportStarting()
		}
		if winner == nil {
			winner = f.awaitWinner(nil, pause.Next())
		}
		if winner != nil {
			if reported {
				c.cfg.NoServer(nil)
			}
			return winner
		}
		if c.cfg.NoServer != nil && (f.resuming || c.cfg.Starting != nil) && time.Since(f.startedAt) >= outageReportDelay && ctx.Err() == nil {
			reported = true
			c.cfg.NoServer(c.connectError(ErrNoServer))
		}
		f.readOnly = c.cfg.ReadOnly && !f.resuming
		f.dnsTimeout = min(2*f.dnsTimeout, f.stepTimeout())
		if f.resuming {
			f.shortenTimeouts()
		}
	}
	return nil
}

// failDial makes Dial fail. It has no effect on an established session, which keeps reconnecting.
func (c *Conn) failDial() {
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
	if c := f.transport.c; c.cfg.Starting != nil && !f.resuming && !f.reportedStarting {
		f.reportedStarting = true
		c.cfg.Starting(c.connectError(ErrNoServer))
	}
}

// retryOutlook indicates whether trying the servers again may succeed.
type retryOutlook int

const (
	outlookUnknown   retryOutlook = iota // a retry may succeed
	outlookStarting                      // the server is unavailable, but Config.StartTimeout allows it time to start
	outlookPermanent                     // Dial should give up
)

// tryEachAddress tries every address once, and returns the attempt that opened the session. If there is none,
// it returns the most optimistic outlook of all addresses.
func (f *serverSearch) tryEachAddress() (winner *connectAttempt, all retryOutlook) {
	c := f.transport.c
	all = outlookPermanent
	for range c.cfg.Servers {
		c.mu.Lock()
		server := c.cfg.Servers[c.nextServer%len(c.cfg.Servers)]
		c.nextServer++
		c.mu.Unlock()
		addrs, err := f.resolve(server)
		if err != nil {
			c.recordServerErr(server, err)
			all = min(all, f.outlookForUnresolved(server, err))
		}
		for _, addr := range addrs {
			if f.pending[addr] != nil && !f.shouldRedialSilent(addr) {
				all = outlookUnknown
				continue
			}
			if winner := f.awaitWinner(f.startAttempt(server, addr), f.tcpHeadStart); winner != nil || f.ctx.Err() != nil {
				return winner, outlookUnknown
			}
			all = min(all, f.outlookForAddress(addr))
		}
	}
	return nil, all
}

// shouldRedialSilent reports whether the pending attempt at addr has been silent long enough to justify
// another connection. If so, it doubles the timeout for the next one.
func (f *serverSearch) shouldRedialSilent(addr string) bool {
	a, past := f.pending[addr], f.failures[addr]
	silenceTimeout := initialSilenceTimeout << min(past.unansweredCount, 10)
	if f.resuming { // each connect request moves the session, undoing a slow server's progress
		silenceTimeout = max(silenceTimeout, DefaultConnectTimeout, f.sessionHeadStart)
	}
	if !a.isConnected() || time.Since(a.startedAt) < silenceTimeout {
		return false
	}
	past.unansweredCount++
	f.failures[addr] = past
	return true
}

// outlookForAddress classifies an address by its failed attempts.
func (f *serverSearch) outlookForAddress(addr string) retryOutlook {
	switch past := f.failures[addr]; {
	case past.permanent: // checked first: if the server is slow to reject, another attempt is always pending
		return outlookPermanent
	case f.pending[addr] != nil:
		return outlookUnknown
	case past.refusedCount > 1 && f.transport.c.cfg.StartTimeout == 0:
		return outlookPermanent
	case past.refusedCount == 1:
		return outlookUnknown
	}
	return f.outlookForTemporary()
}

// outlookForUnresolved classifies a server whose name did not resolve. An unknown name is treated like a
// refused connection, since the DNS record of a starting server may appear late.
func (f *serverSearch) outlookForUnresolved(server string, err error) retryOutlook {
	past := f.failures[server]
	past.refusedCount++
	if !isDNSNotFound(err) {
		past.refusedCount = 0
	}
	f.failures[server] = past
	return f.outlookForAddress(server)
}

func isDNSNotFound(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}

// outlookForTemporary returns outlookStarting if Dial was asked to wait for starting servers, and
// outlookUnknown otherwise.
func (f *serverSearch) outlookForTemporary() retryOutlook {
	if f.transport.c.cfg.StartTimeout > 0 {
		return outlookStarting
	}
	return outlookUnknown
}

// resolve resolves a server name. It shuffles the addresses to spread the load, but keeps the resolver's
// preferred address family first.
func (f *serverSearch) resolve(server string) ([]string, error) {
	host, port, err := net.SplitHostPort(server)
	if err != nil {
		return nil, err
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return []string{server}, nil
	}
	ctx, cancel := context.WithTimeout(f.ctx, f.dnsTimeout)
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

// startAttempt runs an attempt in a goroutine, which sends the result to f.finishedAttempts. If the attempt
// fails or the search finishes first, the goroutine abandons the attempt.
func (f *serverSearch) startAttempt(server, addr string) *connectAttempt {
	past := f.failures[addr]
	a := &connectAttempt{
		server: server, addr: addr, previousErr: past.lastErr, connected: make(chan struct{}), startedAt: time.Now(),
		mayDiagnose: time.Since(f.startedAt) >= outageReportDelay/2 && time.Since(past.diagnosedAt) >= diagnosisInterval,
		readOnly:    f.readOnly && errors.Is(past.lastErr, errReadOnlyServer),
	}
	f.pending[addr] = a
	f.transport.c.wg.Go(func() {
		a.err = f.requestSession(a)
		select {
		case f.finishedAttempts <- a:
			if a.err == nil {
				return
			}
		case <-f.ctx.Done():
		}
		a.abandon()
	})
	return a
}

// awaitWinner returns the first pending attempt that opens the session. It returns nil when it is time to try
// the next address: attempt a has failed, has not connected within lead, or has not opened a session within
// f.sessionHeadStart after connecting. If a is nil, it waits at most lead.
func (f *serverSearch) awaitWinner(a *connectAttempt, lead time.Duration) *connectAttempt {
	t := time.NewTimer(lead)
	defer t.Stop()
	var connected chan struct{}
	if a != nil {
		connected = a.connected
	}
	for {
		select {
		case got := <-f.finishedAttempts:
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
			if a.previousCloseReason() == nil {
				f.transport.c.recordServerErr(a.server, errUnresponsive) // provisional, until the server responds
			}
			t.Reset(f.sessionHeadStart)
		case <-t.C:
			if connected != nil && a.previousCloseReason() == nil {
				a.dialWasSlow = true
				f.transport.c.recordServerErr(a.server, errNoAnswer)
			}
			return nil
		case <-f.ctx.Done():
			return nil
		}
	}
}

// recordFailure records the reason why an attempt has failed.
func (f *serverSearch) recordFailure(a *connectAttempt) {
	past := f.failures[a.addr]
	if tcp.IsRefused(a.err) {
		f.transport.c.forgetServerErr(a.server, past.lastErr)
		if a.dialWasSlow {
			f.transport.c.forgetServerErr(a.server, errNoAnswer)
		}
	}
	if a.mayDiagnose || (!f.resuming && a.previousCloseReason() == nil) {
		past.diagnosedAt = time.Now()
	}
	past.lastErr, past.permanent = a.err, isPermanentConnectError(a.err)
	past.refusedCount++
	if !tcp.IsRefused(a.err) {
		past.refusedCount = 0
	}
	f.failures[a.addr] = past
	f.transport.c.recordServerErr(a.server, a.err)
}

// isPermanentConnectError reports whether a connection error is permanent, so that retrying cannot help.
func isPermanentConnectError(err error) bool {
	for _, e := range []error{ErrNotZooKeeper, ErrNeedsTLS, ErrNoTLS, ErrCertificate, errTLSNegotiation, ErrNoAuth} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// recordServerErr records why a server cannot be used. A host name may have several addresses, so "connection
// refused" from one does not overwrite a more informative error from another.
func (c *Conn) recordServerErr(server string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if isKerberosError(c.serverErrs[server]) && errors.Is(err, errNoAnswer) {
		return // the delay is probably the KDC again, so keep the Kerberos error
	}
	if isPermanentConnectError(c.serverErrs[server]) && (errors.Is(err, errUnresponsive) || errors.Is(err, errNoAnswer)) {
		return // a provisional error must not hide a permanent one
	}
	if c.serverErrs[server] == nil || isKerberosError(err) || !tcp.IsRefused(err) {
		c.serverErrs[server] = err
	}
}

// forgetServerErr clears the server's recorded error if it matches err, which a newer failure has superseded.
func (c *Conn) forgetServerErr(server string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil && errors.Is(c.serverErrs[server], err) {
		delete(c.serverErrs, server)
	}
}
