package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
)

// maxPendingAwaits limits the number of concurrent await requests.
const maxPendingAwaits = 1000

// errRepliesLater is returned by a request handler that will send its reply asynchronously. It tells the
// request loop not to send one.
var errRepliesLater = errors.New("the reply comes later")

// scopeRule is a proxy fault rule and the test scope that added it. The rule's ID stays valid until the scope
// is closed.
type scopeRule struct {
	*fixture.Rule

	scope *scope
}

func (c *controller) addRule(ctx context.Context, r *request) (jsonObject, error) {
	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}
	rule, err := s.proxy.Add(context.WithoutCancel(ctx), r.Rule, r.Optional)
	if bad, ok := errors.AsType[*fault.SyntaxError](err); ok {
		return nil, &replyError{Code: exit.Usage, Message: fmt.Sprintf("the rule %q: %s", r.Rule, bad.Reason), Hint: "for example: " + bad.Example}
	}
	id := c.rules.add(&scopeRule{rule, s})
	s.ruleIDs = append(s.ruleIDs, id)
	return jsonObject{"fault": id}, nil
}

// awaitRule handles the "await" request. It waits in the background for a rule to fire, so that other
// requests can be served meanwhile.
func (c *controller) awaitRule(ctx context.Context, r *request) (jsonObject, error) {
	rule, err := c.rules.get("fault", r.Fault)
	if err != nil {
		return nil, err
	}
	limit, err := r.Timeout.duration("timeout", fixture.DefaultWaitTimeout)
	if err != nil {
		return nil, err
	}

	select {
	case c.awaitSemaphore <- struct{}{}:
	default:
		return nil, &replyError{Code: exit.NotNow, Message: fmt.Sprintf("%d requests are waiting already", maxPendingAwaits)}
	}

	c.pendingAwaits.Go(func() { // exits at the latest when the scope is closed
		err := rule.Wait(rule.scope.waitCtx, limit)
		c.reply(ctx, r.ID, rule.counts(), err)
		<-c.awaitSemaphore
	})
	return nil, errRepliesLater
}

func (c *controller) removeRule(_ context.Context, r *request) (jsonObject, error) {
	rule, err := c.rules.get("fault", r.Fault)
	if err != nil {
		return nil, err
	}
	if err := rule.Remove(); err != nil && !r.Optional {
		return nil, err
	}
	return rule.counts(), nil
}

func (r *scopeRule) counts() jsonObject {
	tally := r.Tally()
	return jsonObject{"matched": tally.Matched, "fired": tally.Fired}
}
