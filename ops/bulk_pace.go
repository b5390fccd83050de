package ops

import (
	"context"
	"math"
	"time"

	"golang.org/x/time/rate"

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
	return context.WithValue(ctx, paceKey{}, newPacer(pace))
}

// pacer enforces the rate limit of a Pace. The zero value has no limit.
type pacer struct {
	limiter *rate.Limiter
}

func newPacer(pace Pace) pacer {
	if pace.Rate <= 0 {
		return pacer{}
	}

	chunkSize := max(1, pace.Rate/10) // ten chunks per second spread the load evenly enough
	return pacer{rate.NewLimiter(rate.Limit(pace.Rate), chunkSize)}
}

func pacerOf(ctx context.Context) pacer {
	p, _ := ctx.Value(paceKey{}).(pacer)
	return p
}

// chunkSize returns the maximum number of znodes to read between two calls of wait.
func (p pacer) chunkSize() int {
	if p.limiter == nil {
		return math.MaxInt32
	}
	return p.limiter.Burst()
}

// wait blocks until n more znodes may be read. n must not exceed chunkSize.
func (p pacer) wait(ctx context.Context, n int) error {
	if p.limiter == nil {
		return nil
	}

	// WaitN would fail before the context's deadline, with an error that callers do not recognize as a timeout.
	await.Sleep(ctx, p.limiter.ReserveN(time.Now(), n).Delay())
	return context.Cause(ctx)
}
