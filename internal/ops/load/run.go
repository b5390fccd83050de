package load

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Dial opens a session.
type Dial func(ctx context.Context) (*ops.Conn, error)

// Run executes a plan, using temporary znodes under parent that it removes before returning. If ctx is
// cancelled during the measurement, it returns the partial result together with the cause.
func Run(ctx context.Context, dial Dial, parent string, plan Plan) (*Result, error) {
	if err := plan.Check(); err != nil {
		return nil, err
	}

	f, err := newFixture(ctx, dial, parent, &plan)
	defer f.remove(ctx)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx) // an interrupted write does not matter, since everything is removed
	}
	if err != nil {
		return nil, err
	}

	r := &run{plan: &plan, fixture: f, recorder: newRecorder()}
	return r.measure(ctx)
}

// run holds the state of the measurement phase.
type run struct {
	plan     *Plan
	fixture  *fixture
	recorder *recorder

	began, end      time.Time
	claimedRequests atomic.Int64 // number of scheduled requests claimed by workers so far
}

func (r *run) measure(ctx context.Context) (*Result, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	r.began = time.Now()
	r.end = r.began.Add(r.plan.Duration)
	var wg sync.WaitGroup
	for i, conn := range r.fixture.conns {
		for j := range r.plan.InFlight {
			w := newWorker(r, conn, i*r.plan.InFlight+j)
			wg.Go(func() {
				if err := w.work(ctx); err != nil {
					cancel(err)
				}
			})
		}
	}
	wg.Wait()

	result := r.recorder.result(r.plan, time.Since(r.began))
	if ctx.Err() != nil {
		return result, context.Cause(ctx)
	}
	return result, nil
}

// awaitNextRequest waits until the next request is due, and returns the start time for its latency. ok is false when
// there are no more requests.
//
// Without a target rate, the start time is now. With a rate, a worker that is behind schedule measures from
// the scheduled time. This avoids coordinated omission: an independent client would have been waiting since
// then.
func (r *run) awaitNextRequest(ctx context.Context, a *alarm) (from time.Time, ok bool) {
	now := time.Now()
	if r.plan.Rate == 0 {
		return now, now.Before(r.end) && ctx.Err() == nil
	}

	n := r.claimedRequests.Add(1) - 1
	offset := float64(n) / r.plan.Rate * float64(time.Second) // with a tiny rate, too large for a Duration
	if offset >= float64(r.end.Sub(r.began)) || ctx.Err() != nil {
		return now, false
	}

	planned := r.began.Add(time.Duration(offset))
	if wait := planned.Sub(now); wait > 0 {
		if !a.wait(ctx, wait) {
			return now, false
		}
		return time.Now(), true // do not count timer delay as server latency
	}
	return planned, true
}

// missed reports whether the run has ended before a planned request could be sent, because the servers
// are too slow for the rate. Without a rate no request is planned.
func (r *run) missed(planned time.Time) bool {
	return r.plan.Rate > 0 && planned.Before(r.end) && !time.Now().Before(r.end)
}

// work sends requests one at a time until the run is over. It returns an error only if the session has
// expired or was closed.
func (w *worker) work(ctx context.Context) error {
	a := newAlarm(ctx)
	defer a.close()

	for {
		from, ok := w.run.awaitNextRequest(ctx, a)
		if !ok {
			return nil
		}

		op := w.pickOp()
		if w.run.missed(from) {
			w.run.recorder.recordUnsent(op, w.run.end.Sub(from))
			continue
		}

		err := w.send(ctx, op)
		if ctx.Err() != nil {
			return nil // interrupted
		}

		w.run.recorder.recordCompleted(op, time.Since(from), err)
		if errors.Is(err, ops.ErrSessionExpired) || errors.Is(err, ops.ErrClosed) {
			return err
		}
	}
}
