package proxy

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/wire"
)

// settleTime is how long a disconnect or expire-after fault leaves the connection open after the reply. Requests and
// watch events are dropped meanwhile. Without this pause, a race in the client would decide whether its next request
// fails or waits for the new connection, and a failure would be hard to reproduce.
const settleTime = 100 * time.Millisecond

// disconnectAfterReply closes the connection once the current reply has been delivered. If the rule has a
// duration, the proxy also refuses new connections for that long.
func (c *connection) disconnectAfterReply(rule *fault.ActiveRule) {
	p := c.proxy
	session := c.granted
	outage := rule.Rule.Time
	c.muted.Store(true)
	var over <-chan struct{}
	if outage > 0 {
		over = p.beginOutage()
	}

	p.disconnects.Go(func() {
		c.link.Sleep(time.Now().Add(settleTime))
		c.link.Drain(replyTimeout)
		c.link.Cut()
		rule.MarkEffect()

		if outage > 0 {
			ctx, cancel := context.WithCancel(rule.Context())
			defer cancel()
			defer context.AfterFunc(p.ctx, cancel)()
			timer, stop := context.WithTimeout(ctx, outage)
			defer stop()
			context.AfterFunc(timer, p.outageElapsed)

			p.keepAlive(ctx, session, over)
			p.outages.Add(-1) // only now, or keepAlive could take the session away from the client's new connection
		}
	})
}

// beginOutage starts to refuse connections. Overlapping outages lock out each other's clients, so the returned
// channel is closed only when outageElapsed has been called for all of them.
func (p *Proxy) beginOutage() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.outages.Add(1)
	p.outageTimers++
	if p.outageTimers == 1 {
		p.outagesOver = make(chan struct{})
	}
	return p.outagesOver
}

func (p *Proxy) outageElapsed() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.outageTimers--
	if p.outageTimers == 0 {
		close(p.outagesOver)
	}
}

// keepAlive prevents a session from expiring until over is closed or ctx is done. It renews the session
// once more at the end, because a restarted ensemble gives each client a whole session timeout to reconnect.
func (p *Proxy) keepAlive(ctx context.Context, session wire.ConnectResponse, over <-chan struct{}) {
	interval := max(time.Duration(session.Timeout)*time.Millisecond/4, 10*time.Millisecond)
	for server, last := 0, false; ctx.Err() == nil; {
		pause := interval
		if session.Timeout > 0 && p.renew(ctx, p.cfg.Servers[server], session, max(interval, time.Second)) != nil {
			server, pause = (server+1)%len(p.cfg.Servers), min(interval, retryInterval)
		}
		if last {
			return
		}

		select {
		case <-time.After(pause):
		case <-over:
			last = true
		case <-ctx.Done():
		}
	}
}

// renew restarts a session's timeout by resuming the session on a short-lived connection. It sends no request,
// because the server may require authentication first.
func (p *Proxy) renew(ctx context.Context, server string, session wire.ConnectResponse, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	conn, err := p.cfg.dial(ctx, server)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })

	request := wire.ConnectRequest{Timeout: session.Timeout, SessionID: session.SessionID, Password: session.Password, HasReadOnly: true}
	if _, err := conn.Write(wire.Frame(&request)); err != nil {
		return err
	}
	_, err = wire.ReadFrame(conn, wire.DefaultMaxFrame, nil)
	return err
}
