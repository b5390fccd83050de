package kerberos

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// requestTimeout limits a ticket request, which consists of several DNS lookups and exchanges with a KDC.
// It is a variable so that a test can shorten it.
var requestTimeout = 2 * time.Minute

// ticketRequest is a request that runs in the background. If it were cancelled with each connection attempt,
// a request that takes longer than an attempt would never finish.
type ticketRequest struct {
	timeoutErr atomic.Pointer[Error] // for a caller that stops waiting; it names what the request is waiting for
	done       chan struct{}
	ticket     ticket
	err        error
}

// fetch waits for a new ticket for a server until ctx is done. It joins the running request, if there is one.
func (c *Client) fetch(ctx context.Context, server Server) (ticket, error) {
	c.mu.Lock()
	r := c.requests[server]
	if r == nil {
		r = &ticketRequest{done: make(chan struct{})}
		r.timeoutErr.Store(noKDCErrorf("no KDC answers in time; check DNS, the KDC and its address in krb5.conf"))
		c.requests[server] = r
		go c.runRequest(ctx, r, server) // exits after requestTimeout or at the deadline of ctx, whichever is later
	}
	c.mu.Unlock()

	select {
	case <-r.done:
		return r.ticket, r.err
	case <-ctx.Done():
		return ticket{}, r.timeoutErr.Load()
	}
}

// runRequest reads all files again, because kinit or an operator may have replaced them.
func (c *Client) runRequest(ctx context.Context, r *ticketRequest, server Server) {
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(requestTimeout, time.Until(deadline)))
	defer cancel()

	var p profile
	if p, r.err = loadProfile(c.settings.Config); r.err == nil {
		k := newKDCClient(p)
		k.timeoutErr, k.callerDeadline = &r.timeoutErr, deadline
		r.ticket, r.err = c.fetchFrom(ctx, k, server)
		if errors.Is(r.err, errTGTRefused) { // with a keytab, the retry obtains a new ticket-granting ticket
			r.ticket, r.err = c.fetchFrom(ctx, k, server)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.requests, server)
	close(r.done)
}

// cacheContext limits a search of the ticket cache, which may wait for a hung KCM daemon or name server. The context
// ends shortly before the caller stops waiting, so that the caller gets the real error instead of a timeout. The
// remaining time also lets the client fall back to the keytab, or to the cached ticket for the host name as given.
func (k kdcClient) cacheContext(ctx context.Context) (context.Context, context.CancelFunc) {
	left := time.Until(k.callerDeadline)
	if left <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, left-left/10)
}
