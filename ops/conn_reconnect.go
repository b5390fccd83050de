package ops

import (
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// reconnectBurst is the size of the initial burst of connections, after which reconnects are rate-limited.
const reconnectBurst = 5

// reconnectLimiter rate-limits reconnects. It prevents a busy loop when servers accept the session and then
// drop the connection.
type reconnectLimiter struct {
	mu            sync.Mutex
	servers       string
	nextAllowedAt time.Time // when the next connection would be allowed without the burst allowance
	failed        bool      // this session has lost a connection
}

// lastFailedLimiter holds the limiter state of the last session in this process that had a failure. The next session
// with the same servers inherits it, so that replacing a lost session does not reset the burst allowance.
var lastFailedLimiter reconnectLimiter

// firstDelay returns the time to wait before the first connection.
func (r *reconnectLimiter) firstDelay(servers []string) time.Duration {
	r.servers = strings.Join(servers, ",")
	lastFailedLimiter.mu.Lock()
	defer lastFailedLimiter.mu.Unlock()
	if lastFailedLimiter.servers == r.servers {
		r.nextAllowedAt = lastFailedLimiter.nextAllowedAt
	}
	return r.reserveDelay()
}

// nextDelay returns the delay before a reconnect, which is about await.MaxBackoff once the burst is used up.
// The delay is capped at a quarter of the session timeout, so that the session does not expire meanwhile.
func (r *reconnectLimiter) nextDelay(timeout time.Duration) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed = true
	return min(r.reserveDelay(), timeout/4)
}

// reserveDelay counts one connection against the rate limit and returns how long it must wait. The result is
// not positive while the burst allowance lasts.
func (r *reconnectLimiter) reserveDelay() time.Duration {
	now := time.Now()
	debt := min(max(r.nextAllowedAt.Sub(now), 0), (reconnectBurst+1)*await.MaxBackoff) + await.Jitter(await.MaxBackoff)
	r.nextAllowedAt = now.Add(debt)
	return debt - reconnectBurst*await.MaxBackoff
}

// recordSessionEnd saves the limiter's state for the next session if this session was lost or had to
// reconnect.
func (r *reconnectLimiter) recordSessionEnd(lost bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if lost {
		r.reserveDelay() // count the connection that a job's watchdog process opens to close the lost session
	}
	if lost || r.failed {
		lastFailedLimiter.mu.Lock()
		defer lastFailedLimiter.mu.Unlock()
		lastFailedLimiter.servers, lastFailedLimiter.nextAllowedAt = r.servers, r.nextAllowedAt
	}
}
