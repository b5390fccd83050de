package queue

import (
	"context"
	"sync/atomic"
	"time"
)

// maxClockSkew is the largest difference from the server's clock that a worker accepts without a warning.
const maxClockSkew = 5 * time.Minute

// warnedOfClockSkew limits the warning to one for all sessions of this process.
var warnedOfClockSkew atomic.Bool

// checkClock warns if this host's clock differs from the server's. The worker's znode was created between
// began and now, so a slow request is not mistaken for a wrong clock.
func (w *worker) checkClock(ctx context.Context, began time.Time) {
	if w.OnMessage == nil || warnedOfClockSkew.Load() {
		return
	}
	stat, err := w.q.conn.Stat(ctx, w.node)
	if err != nil {
		return // the worker's next request reports the problem
	}

	skew, direction := began.Sub(stat.Created()), "ahead of"
	if skew < 0 {
		skew, direction = time.Until(stat.Created()), "behind"
	}
	if skew > maxClockSkew && !warnedOfClockSkew.Swap(true) {
		w.notify("this host's clock is %v %s the server's, so delayed items and retries may run at the wrong time; synchronize the clocks", skew.Round(time.Minute), direction)
	}
}
