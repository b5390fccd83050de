package proxy

import (
	"bytes"
	"errors"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

// connection handles one client connection, by implementing [relay.Handler]. It decodes each frame, applies
// the fault rules and reports the traffic to [Config.Observe].
type connection struct {
	proxy  *Proxy
	link   *relay.Link
	server *upstream
	id     int64

	sessionID atomic.Int64
	muted     atomic.Bool // an expire or disconnect fault has taken effect, so watch events are dropped
	closing   atomic.Bool // a fault is about to close the connection, so further requests are dropped

	sawRequest bool  // the client has sent a frame; written by Request, read by End
	decodeErr  error // error from decoding a request; written by Request, read by End

	// mayFaultOnReply means that a fault may start at the reply to the last request, so the next request waits. Only
	// Request uses it.
	mayFaultOnReply bool

	sawReply     bool // the server has sent a frame; written by Reply, read by End
	sessionEnded bool // the session was reported as closed or expired; written by Reply, read by End

	granted      wire.ConnectResponse // the session's ID, password and timeout; used only by Reply
	expiringRule *fault.ActiveRule    // the expire-after fault in progress, or nil; used only by Reply
}

// pendingRequest holds the state of a request until its reply has been handled.
type pendingRequest struct {
	*traffic.Request

	startedAt    time.Time
	choice       fault.Choice
	rule         *fault.Rule       // the fault rule applied to the request, or nil
	activeRule   *fault.ActiveRule // the rule whose MarkEffect is called once the request has been reported, or nil
	tracksConfig bool
}

func (c *connection) origin() traffic.Origin {
	return traffic.Origin{Time: time.Now(), Connection: c.id, Session: c.sessionID.Load()}
}

func (c *connection) decoder() traffic.Decoder {
	return traffic.Decoder{KeepValues: c.proxy.cfg.KeepValues}
}

// Word reports a four-letter command. A read-only proxy answers the command itself, with a rejection, unless
// it is known to change nothing.
func (c *connection) Word(word string) (text string, answered bool) {
	refused := c.proxy.cfg.ReadOnly && !isReadOnlyWord(word)
	c.proxy.cfg.Observe(&traffic.FourLetterCommand{Origin: c.origin(), Word: word, Refused: refused})
	return word + " is not executed because it is not in the whitelist of a read-only proxy.\n", refused
}

// Request decides whether a client's request is forwarded, answered by the proxy or lost.
func (c *connection) Request(frame relay.Request) (relay.Fate, *pendingRequest) {
	request, err := c.decode(frame)
	if err != nil {
		c.decodeErr = &relay.FrameError{Err: err}
		return relay.Fate{Action: relay.Cut}, nil
	}

	request.Origin = c.origin()
	request.Sent = frame.Size
	request.FromFixture = c.proxy.cfg.behindFixture
	pending := &pendingRequest{Request: request, startedAt: request.Time, tracksConfig: tracksConfig(request)}
	c.proxy.cfg.removeChroot(request, requestedPath)

	if c.mayFaultOnReply {
		c.deliverEarlierReplies(&frame)
		c.mayFaultOnReply = false
	}
	if c.closing.Load() { // otherwise timing would decide which later requests reach the server and the fault rules
		c.reportLost(pending)
		return relay.Fate{Action: relay.Drop}, nil
	}

	if frame.Op == wire.OpCreateSession && c.proxy.outages.Load() > 0 {
		c.server.isFailing.Store(true)
		c.reportLost(pending)
		return relay.Fate{Action: relay.Cut}, nil
	}
	if frame.Op == wire.OpCreateSession && c.holdSilencedConnect(pending) {
		// The connect request was held back until a silence fault ended, so the client has probably abandoned
		// this connection. Forwarding the request now could take the session away from a newer connection.
		return relay.Fate{Action: relay.Cut}, nil
	}

	if c.proxy.cfg.ReadOnly && mayWrite(request) {
		request.Refused = true
		return relay.Fate{Answer: &relay.Answer{Code: wire.CodeNotReadOnly}}, pending
	}

	pending.choice = c.proxy.cfg.Faults.Choose(request)
	c.mayFaultOnReply = pending.choice.AwaitsReply()
	if pending.choice.Active == nil {
		return relay.Fate{}, pending
	}
	pending.rule, pending.activeRule = pending.choice.Active.Rule, pending.choice.Active
	request.Fault = pending.rule.Text
	return c.injectOnRequest(&frame, pending), pending
}

func (c *connection) decode(frame relay.Request) (*traffic.Request, error) {
	first := !c.sawRequest
	c.sawRequest = true
	if first {
		var connectRequest wire.ConnectRequest
		d := wire.NewDecoder(frame.Body)
		if connectRequest.Decode(&d); d.Err() != nil {
			return nil, errors.New("it is no connect request")
		}
		c.sessionID.Store(connectRequest.SessionID)
	} else if frame.Op == wire.OpCreateSession {
		return nil, errors.New("it is a second connect request")
	}

	return c.decoder().Request(frame.RequestHeader, frame.Body)
}

// Reply reports a frame from the server and decides whether the client receives it. pending is nil for a
// frame that answers no request, such as a watch event.
func (c *connection) Reply(frame *relay.Reply, pending *pendingRequest) relay.Action {
	if !c.sawReply {
		c.sawReply = true
		c.server.isFailing.Store(false)
	}

	if c.expiringRule != nil && frame.Xid == expiryXid {
		c.reportEndOfSession(traffic.Closed, "by the proxy")
		c.expiringRule.MarkEffect()
		return relay.Cut
	}
	if pending == nil {
		return c.handleNotification(frame)
	}

	action := relay.Pass
	if pending.rule != nil {
		action = c.injectOnReply(frame, pending)
	}

	// With an expire fault, this is the reply to the closeSession that replaced the request.
	if pending.rule != nil && pending.rule.Action == fault.Expire {
		c.reportLost(pending)
		c.reportEndOfSession(traffic.Closed, "by the proxy")
		return action
	}

	if pending.rule != nil && pending.rule.Action.FollowsReply() {
		// The call is deferred, because this reply may be the one that grants the session.
		defer c.injectAfterReply(pending.activeRule)
		pending.activeRule = nil
	}

	if pending.tracksConfig {
		c.proxy.replaceClientAddresses(frame)
	}
	pending.Answered = true
	pending.Lost = action != relay.Pass
	pending.Received = frame.Size
	if pending.Op == wire.OpCreateSession {
		c.reportConnect(frame, pending)
		return action
	}

	c.decoder().Reply(pending.Request, frame.ReplyHeader, frame.Body)
	c.proxy.cfg.removeChroot(pending.Request, createdPath)
	if action == relay.Pass && pending.choice.AwaitsReply() {
		action = c.injectOnWriteReply(pending)
	}
	c.report(pending)
	if pending.Op == wire.OpCloseSession && pending.Code == wire.CodeOK {
		c.reportEndOfSession(traffic.Closed, "by the client")
	}
	return action
}

func (c *connection) handleNotification(frame *relay.Reply) relay.Action {
	if c.muted.Load() {
		return relay.Drop
	}
	if frame.Xid == wire.XidNotification {
		var event wire.WatcherEvent
		d := wire.NewDecoder(frame.Body)
		event.Decode(&d)
		path := c.proxy.cfg.clientPath(event.Path)
		c.proxy.cfg.Observe(&traffic.Notification{Origin: c.origin(), Type: event.Type, Path: path, Zxid: frame.Zxid, Received: frame.Size})
	}
	return relay.Pass
}

// End is called when the connection has closed. It reports the unanswered requests and the cause.
func (c *connection) End(cause error, unanswered []*pendingRequest) {
	for _, pending := range unanswered {
		c.reportLost(pending)
	}

	if c.decodeErr != nil {
		cause = c.decodeErr
	}
	_, badFrame := errors.AsType[*relay.FrameError](cause)
	_, noServer := errors.AsType[*relay.DialError](cause)
	if c.sawRequest && !c.sawReply && errors.Is(cause, relay.ErrServerClosed) {
		c.server.isFailing.Store(true)
	}

	switch {
	case errors.Is(cause, relay.ErrTLSClient) && c.server.isFailing.Load():
		return
	case errors.Is(cause, relay.ErrTLSClient):
		c.proxy.cfg.Problem("a client has tried TLS: the proxy listens without TLS, also if the servers use it")
	case badFrame:
		c.proxy.cfg.Problem("the proxy has closed a connection: " + cause.Error())
	case noServer:
		c.proxy.cfg.Problem("the proxy cannot reach " + cause.Error())
	}

	if badFrame || noServer || (c.sawRequest && !c.sessionEnded) {
		reason := cause.Error()
		if c.proxy.silenceOf(c.sessionID.Load()).isActive() {
			reason += "; requests that came during the silence were not read"
		}
		c.reportChange(traffic.SessionChange{State: traffic.Disconnected, Reason: reason})
	}
}

func (c *connection) report(pending *pendingRequest) {
	pending.Origin = c.origin()
	pending.Latency = pending.Time.Sub(pending.startedAt)
	c.proxy.cfg.Observe(pending.Request)
	if pending.activeRule != nil {
		pending.activeRule.MarkEffect()
	}
}

func (c *connection) reportLost(pending *pendingRequest) {
	pending.Lost = true
	c.report(pending)
}

func (c *connection) reportConnect(frame *relay.Reply, pending *pendingRequest) {
	var granted wire.ConnectResponse
	d := wire.NewDecoder(frame.Body)
	if granted.Decode(&d); d.Err() != nil {
		pending.Code = wire.CodeMarshallingError
		c.report(pending)
		return
	}

	if granted.Timeout <= 0 {
		pending.Code = wire.CodeSessionExpired
		c.report(pending)
		c.reportEndOfSession(traffic.Expired, "")
		return
	}

	c.granted = granted
	c.granted.Password = bytes.Clone(granted.Password) // the frame's buffer is reused
	state := traffic.Opened
	if c.sessionID.Swap(granted.SessionID) == granted.SessionID {
		state = traffic.Resumed
	}

	c.report(pending)
	c.reportChange(traffic.SessionChange{State: state, Timeout: time.Duration(granted.Timeout) * time.Millisecond})
}

func (c *connection) reportEndOfSession(state traffic.State, reason string) {
	c.sessionEnded = true
	c.reportChange(traffic.SessionChange{State: state, Reason: reason})
}

func (c *connection) reportChange(change traffic.SessionChange) {
	change.Origin = c.origin()
	change.Client = c.link.Client()
	change.Server = c.server.address
	c.proxy.cfg.Observe(&change)
}
