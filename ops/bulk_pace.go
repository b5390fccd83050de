package ops

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// Pace makes bulk reads gentler than they are by default.
type Pace struct {
	// Rate is the maximum number of znodes per second; 0 is no limit.
	Rate int
	// SmallValues has no effect.
	//
	// Deprecated: bulk reads find out from a random sample whether values are small.
	SmallValues bool
}

type paceKey struct{}

// WithPace returns a context for [Conn.Scan], [Conn.ReadAll] and [Tail.Read], and for all functions that use
// them. All calls with this context share the rate.
func WithPace(ctx context.Context, pace Pace) context.Context {
	return context.WithValue(ctx, paceKey{}, &pacer{Pace: pace})
}

// pacer keeps the rate of a Pace.
type pacer struct {
	Pace

	mu  sync.Mutex
	due time.Time // of the next step
}

func pacerOf(ctx context.Context) *pacer {
	if p, ok := ctx.Value(paceKey{}).(*pacer); ok {
		return p
	}
	return &pacer{}
}

// step returns the number of znodes to read between two calls of wait.
func (p *pacer) step() int {
	if p.Rate <= 0 {
		return math.MaxInt32
	}
	return max(1, p.Rate/10) // ten steps per second are smooth enough
}

// wait returns when n more znodes may be read. Idle time is not made up for.
func (p *pacer) wait(ctx context.Context, n int) error {
	if p.Rate <= 0 {
		return nil
	}
	p.mu.Lock()
	pause := max(0, time.Until(p.due))
	p.due = time.Now().Add(pause + time.Duration(n)*time.Second/time.Duration(p.Rate))
	p.mu.Unlock()
	await.Pause(ctx, pause)
	return context.Cause(ctx)
}
