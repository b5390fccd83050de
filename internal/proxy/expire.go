package proxy

import (
	"context"
	"math"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/wire"
)

// expiryXid identifies the closeSession request that the proxy sends for an expire-after fault.
const expiryXid = math.MaxInt32

// expireAfterReply closes the session shortly after the current reply has been delivered. Like an expire fault, it
// uses the client's own connection to the server, which is already authenticated.
func (c *connection) expireAfterReply(rule *fault.ActiveRule) {
	c.muted.Store(true)
	c.expiringRule = rule
	// A silenced link stays connected to the server, so the client cannot save its session by disconnecting first.
	held, release := context.WithCancel(c.proxy.ctx)
	c.link.SilenceContext(held, time.Now().Add(replyTimeout))
	c.proxy.disconnects.Go(func() {
		defer release()
		c.link.Sleep(time.Now().Add(settleTime))
		c.link.SendLast(wire.RequestHeader{Xid: expiryXid, Op: wire.OpCloseSession})
	})
}
