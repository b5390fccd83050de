package proxy

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/relay"
)

// connection handles one client connection, by implementing [relay.Handler]. It decodes each frame, applies
// the fault rules and reports the traffic to [Config.Observe].
type connection struct {
	proxy  *Proxy
	link   *relay.Link
	server *upstream
	number int64

	session  atomic.Int64
	expiring atomic.Bool // the proxy has sent closeSession on the client's behalf, to simulate expiry
	closing  atomic.Bool // a fault is about to close the connection, so further requests are dropped

	sawRequest   bool  // the client has sent a frame; written by Request, read by End
	decodeErr    error // error from decoding a request; written by Request, read by End
	mayClose     bool  // a fault may close the connection, depending on the reply to the last request; used only by Request
	sawReply     bool  // the server has sent a frame; written by Reply, read by End
	sessionEnded bool  // the session was reported as closed or expired; written by Reply, read by End
}

// pendingRequest holds the state of a request until its reply has been handled.
type call struct {
	*traffic.Request

	began        time.Time
	choice       fault.Choice
	rule         *fault.Rule   // the fault rule applied to the request, or nil
	effective    *fault.Active // the rule whose MarkEffect is called once the request has been reported, or nil
	tracksConfig bool
}

func (c *connection) origin() traffic.Origin {
	return traffic.Origin{Time: time.Now(), Connection: c.number, Session: c.session.Load()}
}

func (c *connection) decoder() traffic.Decoder {
	return traffic.Decoder{KeepValues: c.proxy.cfg.KeepValues}
}

// Word reports a four-letter command. A read-only proxy answers the command itself, with a rejection, unless
// it is known to change nothing.
func (c *connection) Word(word string) (text string, answered bool) {
	refused := c.proxy.cfg.ReadOnly && !isReadOnlyWord(word)
	c.proxy.cfg.Observe(&traffic.Word{Origin: c.origin(), Word: word, Refused: refused})
	return word + " is not executed because it is not in the whitelist of a read-only proxy.\n", refused
}

// Request decides whether a client's request is forwarded, answered by the proxy or lost.
func (c *connection) Request(frame relay.Request) (relay.Fate, *call) {
	request, err := c.decode(frame)
	if err != nil {
		c.decodeErr = &relay.FrameError{Err: err}
		return relay.Fate{Action: relay.Cut}, nil
	}
	request.Origin, request.Sent = c.origin(), frame.Size
	k := &call{Request: request, began: request.Time, tracksConfig: tracksConfig(request)}
	c.proxy.cfg.removeChroot(request, requestedPath)
	if c.mayClose {
		c.deliverEarlierReplies(&frame)
		c.mayClose = false
	}
	if c.closing.Load() { // otherwise timing would decide which later requests reach the server and the fault rules
		c.reportLost(k)
		return relay.Fate{Action: relay.Drop}, nil
	}
	if frame.Op == wire.OpCreateSession && c.holdSilencedConnect(k) {
		// The connect request was held back until a silence fault ended, so the client has probably abandoned
		// this connection. Forwarding the request now could take the session away from a newer connection.
		return relay.Fate{Action: relay.Cut}, nil
	}
	if c.proxy.cfg.ReadOnly && mayWrite(request) {
		request.Refused = true
		return relay.Fate{Answer: &relay.Answer{Code: wire.CodeNotReadOnly}}, k
	}
	k.choice = c.proxy.cfg.Faults.Choose(request)
	c.mayClose = k.choice.AwaitsReply()
	if k.choice.Active == nil {
		return relay.Fate{}, k
	}
	k.rule, k.effective = k.choice.Active.Rule, k.choice.Active
	request.Fault = k.rule.Text
	return c.injectOnRequest(&frame, k), k
}

func (c *connection) decode(frame relay.Request) (*traffic.Request, error) {
	first := !c.sawRequest
	c.sawRequest = true
	if first {
		var hello wire.ConnectRequest
		d := wire.NewDecoder(frame.Body)
		if hello.Decode(&d); d.Err() != nil {
			return nil, errors.New("it is no connect request")
		}
		c.session.Store(hello.SessionID)
	} else if frame.Op == wire.OpCreateSession {
		return nil, errors.New("it is a second connect request")
	}
	return c.decoder().Request(frame.RequestHeader, frame.Body)
}

// Reply reports a frame from the server and decides whether the client receives it. pending is nil for a
// frame that answers no request, such as a watch event.
func (c *connection) Reply(frame *relay.Reply, k *call) relay.Action {
	if !c.sawReply {
		c.sawReply = true
		c.server.hangsUp.Store(false)
	}
	if k == nil {
		return c.notification(frame)
	}
	action := relay.Pass
	if k.rule != nil {
		action = c.injectOnReply(frame, k)
	}
	if k.rule != nil && k.rule.Action == fault.Expire { // this is the reply to the closeSession that replaced the request
		c.reportLost(k)
		c.reportEndOfSession(traffic.Closed, "by the proxy")
		return action
	}
	if k.tracksConfig {
		c.proxy.replaceClientAddresses(frame)
	}
	k.Answered, k.Lost, k.Received = true, action != relay.Pass, frame.Size
	if k.Op == wire.OpCreateSession {
		c.reportConnect(frame, k)
		return action
	}
	c.decoder().Reply(k.Request, frame.ReplyHeader, frame.Body)
	c.proxy.cfg.removeChroot(k.Request, createdPath)
	if action == relay.Pass && k.choice.AwaitsReply() {
		action = c.injectOnWriteReply(k)
	}
	c.report(k)
	if k.Op == wire.OpCloseSession && k.Code == wire.CodeOK {
		c.reportEndOfSession(traffic.Closed, "by the client")
	}
	return action
}

func (c *connection) notification(frame *relay.Reply) relay.Action {
	if c.expiring.Load() { // after a real expiry, a client never sees its ephemeral znodes being deleted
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
func (c *connection) End(cause error, unanswered []*call) {
	for _, k := range unanswered {
		c.reportLost(k)
	}
	if c.decodeErr != nil {
		cause = c.decodeErr
	}
	_, badFrame := errors.AsType[*relay.FrameError](cause)
	_, noServer := errors.AsType[*relay.DialError](cause)
	if c.sawRequest && !c.sawReply && errors.Is(cause, relay.ErrServerClosed) {
		c.server.hangsUp.Store(true)
	}
	switch {
	case errors.Is(cause, relay.ErrTLSClient) && c.server.hangsUp.Load():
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
		if c.proxy.silenceOf(c.session.Load()).isActive() {
			reason += "; requests that came during the silence were not read"
		}
		c.reportChange(traffic.SessionChange{State: traffic.Disconnected, Reason: reason})
	}
}

func (c *connection) report(k *call) {
	k.Origin = c.origin()
	k.Latency = k.Time.Sub(k.began)
	c.proxy.cfg.Observe(k.Request)
	if k.effective != nil {
		k.effective.MarkEffect()
	}
}

func (c *connection) reportLost(k *call) {
	k.Lost = true
	c.report(k)
}

func (c *connection) reportConnect(frame *relay.Reply, k *call) {
	var granted wire.ConnectResponse
	d := wire.NewDecoder(frame.Body)
	if granted.Decode(&d); d.Err() != nil {
		k.Code = wire.CodeMarshallingError
		c.report(k)
		return
	}
	if granted.Timeout <= 0 {
		k.Code = wire.CodeSessionExpired
		c.report(k)
		c.reportEndOfSession(traffic.Expired, "")
		return
	}
	state := traffic.Opened
	if c.session.Swap(granted.SessionID) == granted.SessionID {
		state = traffic.Resumed
	}
	c.report(k)
	c.reportChange(traffic.SessionChange{State: state, Timeout: time.Duration(granted.Timeout) * time.Millisecond})
}

func (c *connection) reportEndOfSession(state traffic.State, reason string) {
	c.sessionEnded = true
	c.reportChange(traffic.SessionChange{State: state, Reason: reason})
}

func (c *connection) reportChange(change traffic.SessionChange) {
	change.Origin, change.Client, change.Server = c.origin(), c.link.Client(), c.server.address
	c.proxy.cfg.Observe(&change)
}
