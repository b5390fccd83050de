package ops

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// Pace is a rate limit for bulk reads. See [WithPace].
type Pace struct {
	// Rate is the maximum number of znodes per second; 0 is no limit.
	Rate int
}

type paceKey struct{}

// WithPace returns a context that limits the rate of [Conn.Scan], [Conn.ReadAll], [Tail.Read] and all
// functions built on them. All calls with this context share the limit.
func WithPace(ctx context.Context, pace Pace) context.Context {
	return context.WithValue(ctx, paceKey{}, &pacer{Pace: pace})
}

// pacer enforces the rate limit of a Pace.
type pacer struct {
	Pace

	mu         sync.Mutex
	nextReadAt time.Time // when the next chunk of znodes may be read
}

func pacerOf(ctx context.Context) *pacer {
	if p, ok := ctx.Value(paceKey{}).(*pacer); ok {
		return p
	}
	return &pacer{}
}

// chunkSize returns the number of znodes to read between two calls of wait.
func (p *pacer) chunkSize() int {
	if p.Rate <= 0 {
		return math.MaxInt32
	}
	return max(1, p.Rate/10) // ten chunks per second spread the load evenly enough
}

// wait blocks until n more znodes may be read. Idle time does not earn a burst.
func (p *pacer) wait(ctx context.Context, n int) error {
	if p.Rate <= 0 {
		return nil
	}
	p.mu.Lock()
	pause := max(0, time.Until(p.nextReadAt))
	p.nextReadAt = time.Now().Add(pause + time.Duration(n)*time.Second/time.Duration(p.Rate))
	p.mu.Unlock()
	await.Sleep(ctx, pause)
	return context.Cause(ctx)
}
