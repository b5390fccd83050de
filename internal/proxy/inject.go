package proxy

import (
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

// injectOnRequest applies the part of a fault rule that acts before the request reaches the server.
func (c *connection) injectOnRequest(frame *relay.Request, pending *pendingRequest) relay.Fate {
	switch pending.rule.Action {
	case fault.LoseRequest:
		c.deliverEarlierReplies(frame)
		c.reportLost(pending)
		return relay.Fate{Action: relay.Cut}
	case fault.LoseReply, fault.Disconnect, fault.ExpireAfter:
		c.closing.Store(true)
	case fault.SilenceAfter:
		c.mayFaultOnReply = true
	case fault.Expire:
		// Simulate expiry by sending closeSession on the client's own connection. No request can close
		// another client's session, and this connection already has the necessary rights.
		c.deliverEarlierReplies(frame)
		c.closing.Store(true)
		c.muted.Store(true) // after a real expiry, a client never sees its ephemeral znodes being deleted
		return relay.Fate{Instead: &relay.Substitute{Op: wire.OpCloseSession}}
	case fault.Silence:
		c.deliverEarlierReplies(frame)
		c.beginSilence(pending.activeRule)
	case fault.Error:
		return relay.Fate{Answer: errorReply(pending)}
	}
	return relay.Fate{}
}

// injectAfterReply starts a fault that lets the client receive the current reply.
func (c *connection) injectAfterReply(rule *fault.ActiveRule) {
	switch {
	case rule.Rule.Action == fault.Disconnect:
		c.disconnectAfterReply(rule)
	case c.sessionEnded: // there is no session left to lose
		rule.MarkEffect()
	case rule.Rule.Action == fault.ExpireAfter:
		c.expireAfterReply(rule)
	default:
		c.beginSilence(rule)
	}
}

func (c *connection) beginSilence(rule *fault.ActiveRule) {
	s := silencePeriod{rule.Context(), time.Now().Add(rule.Rule.Time)}
	c.link.SilenceContext(s.ctx, s.until)
	c.proxy.addSilence(c.sessionID.Load(), s)
	c.reportChange(traffic.SessionChange{State: traffic.Silenced, Reason: "for " + rule.Rule.Time.String()})
	rule.MarkEffect()
}

// deliverEarlierReplies waits for the replies to all earlier requests, so that a fault starts exactly at this
// request even if the client pipelines requests.
func (c *connection) deliverEarlierReplies(frame *relay.Request) {
	frame.Flush()
	c.link.Drain(replyTimeout)
}

// holdSilencedConnect blocks a connect request while a silence fault (a simulated network outage) is active
// for its session, so that the client cannot escape the fault by reconnecting. It reports whether it had to
// wait.
func (c *connection) holdSilencedConnect(pending *pendingRequest) bool {
	s := c.proxy.silenceOf(c.sessionID.Load())
	if !s.isActive() {
		return false
	}
	c.reportLost(pending)
	c.link.SleepContext(s.ctx, s.until)
	return true
}

// injectOnReply applies the part of a fault rule that acts on the server's reply.
func (c *connection) injectOnReply(frame *relay.Reply, pending *pendingRequest) relay.Action {
	switch pending.rule.Action {
	case fault.LoseReply, fault.Expire:
		return relay.Cut
	case fault.Delay: // measured from the request, so that the delays of pipelined requests do not add up
		pending.activeRule.MarkEffect()
		if frame.Flush(); !c.link.SleepContext(pending.activeRule.Context(), pending.startedAt.Add(pending.rule.Time)) {
			return relay.Cut
		}
	case fault.Error:
		if failsIndividualReads(pending) {
			failReads(frame, pending)
		}
	}
	return relay.Pass
}

// injectOnWriteReply applies "lose-reply … once" rules to the reply to a write. The decision is made only
// now, because a write that the server rejected does not use up such a rule.
func (c *connection) injectOnWriteReply(pending *pendingRequest) relay.Action {
	if pending.rule != nil && pending.rule.Action == fault.Error { // the request never reached the server
		return relay.Pass
	}

	refused := pending.Code != wire.CodeOK
	droppingRule := c.proxy.cfg.Faults.ChooseAtReply(&pending.choice, refused)
	if droppingRule == nil {
		return relay.Pass
	}

	c.closing.Store(true)
	pending.Lost, pending.Fault = true, droppingRule.Rule.Text
	if !refused {
		pending.activeRule = droppingRule
	}
	return relay.Cut
}

// isPerOperationError reports whether a server reports code in the result of an individual operation of a
// multi, rather than in the reply header.
func isPerOperationError(code wire.Code) bool {
	switch code {
	case wire.CodeNoNode, wire.CodeNoAuth, wire.CodeBadVersion, wire.CodeNoChildrenForEphemerals, wire.CodeNodeExists, wire.CodeNotEmpty,
		wire.CodeInvalidACL, wire.CodeBadArguments, wire.CodeQuotaExceeded, wire.CodeEphemeralOnLocalSession:
		return true
	}
	return false
}

// failsIndividualReads reports whether an error rule fails only the matching reads of a multiRead, rather
// than the whole request.
func failsIndividualReads(pending *pendingRequest) bool {
	return pending.Op == wire.OpMultiRead && !pending.Opaque && isPerOperationError(pending.rule.Code)
}

// errorReply builds the reply that a server would send to reject the request with the rule's error code. It
// returns nil for a multiRead that must be forwarded, so that failReads can modify the real reply.
func errorReply(pending *pendingRequest) *relay.Answer {
	if failsIndividualReads(pending) {
		return nil
	}
	if len(pending.Parts) == 0 || pending.Opaque || !isPerOperationError(pending.rule.Code) {
		return &relay.Answer{Code: pending.rule.Code}
	}
	failed := 0
	for failed < len(pending.Parts) && !pending.rule.MatchesPart(pending.Request, failed) {
		failed++
	}
	return &relay.Answer{Body: rejectedMulti{len(pending.Parts), failed, pending.rule.Code}}
}

// rejectedMulti encodes the reply to a multi in which the operation at failedIndex failed with the given
// code.
type rejectedMulti struct {
	opCount, failedIndex int
	code                 wire.Code
}

func (m rejectedMulti) Append(b []byte) []byte {
	for i := range m.opCount {
		switch {
		case i < m.failedIndex:
			b = appendErrorResult(b, wire.CodeOK)
		case i == m.failedIndex:
			b = appendErrorResult(b, m.code)
		default:
			b = appendErrorResult(b, wire.CodeRuntimeInconsistency)
		}
	}
	return new(wire.MultiResponse).Append(b) // list terminator
}

func appendErrorResult(b []byte, code wire.Code) []byte {
	return wire.AppendInt32(wire.AppendMultiHeader(b, wire.OpError, false, code), int32(code))
}

// failReads replaces the matching results of a multiRead with errors. The reads in a multiRead succeed or
// fail independently.
func failReads(frame *relay.Reply, pending *pendingRequest) {
	body := make([]byte, 0, len(frame.Body))
	d := wire.NewDecoder(frame.Body)
	var result wire.MultiResult
	for i := range pending.Parts {
		rest := d.Rest()
		switch {
		case !result.Next(&d) || d.Err() != nil:
			return
		case pending.rule.MatchesPart(pending.Request, i):
			body = appendErrorResult(body, pending.rule.Code)
		default:
			body = append(body, rest[:len(rest)-d.Len()]...)
		}
	}
	frame.SetBody(append(body, d.Rest()...))
}
