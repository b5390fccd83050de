package ops

import (
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// reconnectBurst is the number of connections that a session may open without a pause.
const reconnectBurst = 5

// reconnects paces the connections of a session, for servers that grant it and then close the connection.
type reconnects struct {
	mu      sync.Mutex
	servers string
	due     time.Time // of the next connection, if there were no burst
	failed  bool      // this session has lost a connection
}

// lastFailed has the pace of the last session of this process that has ended after a failure. The next session
// with these servers continues it, so a program that replaces lost sessions gets no new burst each time.
var lastFailed reconnects

// firstDelay returns the time to wait before the first connection.
func (r *reconnects) firstDelay(servers []string) time.Duration {
	r.servers = strings.Join(servers, ",")
	lastFailed.mu.Lock()
	defer lastFailed.mu.Unlock()
	if lastFailed.servers == r.servers {
		r.due = lastFailed.due
	}
	return r.reserveDelay()
}

// nextDelay returns the time to wait before another connection: after a burst, about await.LastPause. A short session waits
// less, so that it does not expire.
func (r *reconnects) nextDelay(timeout time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed = true
	return min(r.reserveDelay(), timeout/4)
}

func (r *reconnects) reserveDelay() time.Duration {
	now := time.Now()
	debt := min(max(r.due.Sub(now), 0), (reconnectBurst+1)*await.LastPause) + await.Jitter(await.LastPause)
	r.due = now.Add(debt)
	return debt - reconnectBurst*await.LastPause
}

// end records the end of the session.
func (r *reconnects) end(lost bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if lost {
		r.reserveDelay() // for the connection with which a guard tries to close the session
	}
	if lost || r.failed {
		lastFailed.mu.Lock()
		defer lastFailed.mu.Unlock()
		lastFailed.servers, lastFailed.due = r.servers, r.due
	}
}
