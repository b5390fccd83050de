package proxy

import (
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/relay"
)

// injectOnRequest applies the part of a fault rule that acts before the request reaches the server.
func (c *connection) injectOnRequest(frame *relay.Request, k *call) relay.Fate {
	switch k.rule.Action {
	case fault.LoseRequest:
		c.deliverEarlierReplies(frame)
		c.reportLost(k)
		return relay.Fate{Action: relay.Cut}
	case fault.LoseReply:
		c.closing.Store(true)
	case fault.Expire:
		// Simulate expiry by sending closeSession on the client's own connection. No request can close
		// another client's session, and this connection already has the necessary rights.
		c.deliverEarlierReplies(frame)
		c.closing.Store(true)
		c.expiring.Store(true)
		return relay.Fate{Instead: &relay.Substitute{Op: wire.OpCloseSession}}
	case fault.Silence:
		c.deliverEarlierReplies(frame)
		s := silence{k.effective.Context(), time.Now().Add(k.rule.Time)}
		c.link.SilenceContext(s.ctx, s.until)
		c.proxy.addSilence(c.session.Load(), s)
		c.reportChange(traffic.SessionChange{State: traffic.Silenced, Reason: "for " + k.rule.Time.String()})
		k.effective.MarkEffect()
	case fault.Error:
		return relay.Fate{Answer: errorAnswer(k)}
	}
	return relay.Fate{}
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
func (c *connection) holdSilencedConnect(k *call) bool {
	s := c.proxy.silenceOf(c.session.Load())
	if !s.isActive() {
		return false
	}
	c.reportLost(k)
	c.link.SleepContext(s.ctx, s.until)
	return true
}

// injectOnReply applies the part of a fault rule that acts on the server's reply.
func (c *connection) injectOnReply(frame *relay.Reply, k *call) relay.Action {
	switch k.rule.Action {
	case fault.LoseReply, fault.Expire:
		return relay.Cut
	case fault.Delay: // measured from the request, so that the delays of pipelined requests do not add up
		k.effective.MarkEffect()
		if frame.Flush(); !c.link.SleepContext(k.effective.Context(), k.began.Add(k.rule.Time)) {
			return relay.Cut
		}
	case fault.Error:
		if failsSingleReads(k) {
			failReads(frame, k)
		}
	}
	return relay.Pass
}

// injectOnWriteReply applies "lose-reply … once" rules to the reply to a write. The decision is made only
// now, because a write that the server rejected does not use up such a rule.
func (c *connection) injectOnWriteReply(k *call) relay.Action {
	if k.rule != nil && k.rule.Action == fault.Error { // the request never reached the server
		return relay.Pass
	}
	refused := k.Code != wire.CodeOK
	loser := c.proxy.cfg.Faults.ChooseAtReply(&k.choice, refused)
	if loser == nil {
		return relay.Pass
	}
	c.closing.Store(true)
	k.Lost, k.Fault = true, loser.Rule.Text
	if !refused {
		k.effective = loser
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
func failsSingleReads(k *call) bool {
	return k.Op == wire.OpMultiRead && !k.Opaque && isPerOperationError(k.rule.Code)
}

// errorReply builds the reply that a server would send to reject the request with the rule's error code. It
// returns nil for a multiRead that must be forwarded, so that failReads can modify the real reply.
func errorAnswer(k *call) *relay.Answer {
	if failsSingleReads(k) {
		return nil
	}
	if len(k.Parts) == 0 || k.Opaque || !isPerOperationError(k.rule.Code) {
		return &relay.Answer{Code: k.rule.Code}
	}
	failed := 0
	for failed < len(k.Parts) && !k.rule.MatchesPart(k.Request, failed) {
		failed++
	}
	return &relay.Answer{Body: rejectedMulti{len(k.Parts), failed, k.rule.Code}}
}

// rejectedMulti encodes the reply to a multi in which the operation at failedIndex failed with the given
// code.
type rejectedMulti struct {
	parts, failed int
	code          wire.Code
}

func (m rejectedMulti) Append(b []byte) []byte {
	for i := range m.parts {
		switch {
		case i < m.failed:
			b = appendErrorResult(b, wire.CodeOK)
		case i == m.failed:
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
func failReads(frame *relay.Reply, k *call) {
	body := make([]byte, 0, len(frame.Body))
	d := wire.NewDecoder(frame.Body)
	var result wire.MultiResult
	for i := range k.Parts {
		rest := d.Rest()
		switch {
		case !result.Next(&d) || d.Err() != nil:
			return
		case k.rule.MatchesPart(k.Request, i):
			body = appendErrorResult(body, k.rule.Code)
		default:
			body = append(body, rest[:len(rest)-d.Len()]...)
		}
	}
	frame.SetBody(append(body, d.Rest()...))
}
