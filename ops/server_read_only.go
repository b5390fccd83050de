package ops

import (
	"strings"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
)

// With readonlymode.enabled, a server without a quorum still serves reads to clients that opt in. Such a
// session exists only on that server, and only until the connection is closed.

// readOnlyModeText appears in the srvr response of a read-only server.
const readOnlyModeText = "Mode: read-only"

var (
	errNoLocalSessions = errtext.New(ErrNoQuorum, "it is read-only, because it has no quorum, and opens no session without localSessionsEnabled=true in zoo.cfg")
	errReadOnlyServer  = errtext.New(ErrNoQuorum, "it is read-only, because it has no quorum; --read-only reads what it has")
	errReadOnlySession = errtext.New(ErrSessionExpired, "the session with a read-only server has ended")
)

func (c *Conn) onReadOnlyServer() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session.ReadOnly
}

// abandonWhenQuorumReturns abandons a session on a read-only server once any server has a quorum, so that watchers are not
// left with stale data.
func (c *Conn) abandonWhenQuorumReturns() {
	for await.Sleep(c.ctx, diagnosisInterval) {
		secure := c.reloader.read(nil).tls
		servers, _ := dns.PollServers(c.ctx, c.cfg.Servers) // the session was opened with a good answer
		for _, server := range servers {
			if text := querySrvr(c.ctx, server, server, secure); strings.Contains(text, "Mode: ") && !strings.Contains(text, readOnlyModeText) {
				c.markEnded(errReadOnlySession)
				return
			}
		}
	}
}

// isReadOnlyRejection reports whether frame, the reply to a connect request, is a rejection from a server in
// read-only mode. Since Apache ZooKeeper 3.7, such a server rejects clients unless local sessions are
// enabled.
func isReadOnlyRejection(frame []byte) bool {
	var h wire.ReplyHeader
	return decode(frame, &h) == nil && h.Err == wire.CodeNotReadOnly
}
