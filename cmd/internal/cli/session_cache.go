package cli

import (
	"maps"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/ops"
)

// sessionCache holds the sessions that the commands of a shell share. It is safe for concurrent use, because
// completion reads it while a line is being typed.
type sessionCache struct {
	kerberos sync.Map    // the *ops.Kerberos of each ensemble, outside a shell
	trace    traceSwitch // the trace output of conns

	mu          sync.Mutex
	conns       map[string]*ops.Conn // open sessions, by target key
	sessionKeys map[Ensemble]string  // the key in conns that was last used for each ensemble
	dialFailed  map[string]bool      // the keys for which the last attempt to open a session failed
}

func (c *sessionCache) conn(key string) *ops.Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.conns[key]
}

// storeConn caches conn under key and returns it. If another goroutine stored a connection first, storeConn
// closes conn and returns the earlier one. A nil conn removes the entry.
func (c *sessionCache) storeConn(key string, conn *ops.Conn) *ops.Conn {
	c.mu.Lock()
	first := c.conns[key]
	switch {
	case conn == nil:
		delete(c.conns, key)
	case first == nil:
		if c.conns == nil {
			c.conns = map[string]*ops.Conn{}
		}
		c.conns[key] = conn
	}
	c.mu.Unlock()

	if conn == nil || first == nil {
		return conn
	}
	_ = conn.Close() // the session is unused
	return first
}

// recordSessionKey records which session a command uses for ensemble e. The prompt cannot compute the key itself,
// because resolving a local cluster may block.
func (c *sessionCache) recordSessionKey(e Ensemble, key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sessionKeys == nil {
		c.sessionKeys = map[Ensemble]string{}
	}
	c.sessionKeys[e] = key
}

func (c *sessionCache) recordDial(key string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.dialFailed == nil {
		c.dialFailed = map[string]bool{}
	}
	c.dialFailed[key] = err != nil
}

func (c *sessionCache) lastSessionWith(e Ensemble) (conn *ops.Conn, dialFailed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := c.sessionKeys[e]
	return c.conns[key], c.dialFailed[key]
}

// sessionsWith returns the shell's sessions with ensemble t, by cache key. There can be several, one for each
// combination of connection settings.
func (c *sessionCache) sessionsWith(t *Target) map[string]*ops.Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := maps.Clone(c.conns)
	maps.DeleteFunc(all, func(key string, _ *ops.Conn) bool { return !target.IsKeyOf(t, key) })
	return all
}

// close closes all sessions.
func (c *sessionCache) close() {
	c.mu.Lock()
	all := c.conns
	c.conns = nil
	c.mu.Unlock()
	for _, conn := range all {
		_ = conn.Close() // if Close fails, the session expires
	}
}
