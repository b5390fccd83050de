package simtest_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
	sim "github.com/zooctl/zooctl/recipes/internal/simtest"
)

// TestAddsWithDeadlinesOnOneConn checks that a Conn keeps completing ten additions a second, which is all that its
// round trip allows, however many calls with deadlines are waiting.
func TestAddsWithDeadlinesOnOneConn(t *testing.T) {
	t.Parallel()
	const roundTrip = 50 * time.Millisecond

	for _, c := range []struct {
		name              string
		calls             int
		interval, timeout time.Duration
		maxFailed         int
	}{
		{"a light load", 80, time.Second / 8, time.Second, 0},
		{"a burst that barely fits", 50, 0, 5200 * time.Millisecond, 0},
		{"a slight overload", 140, time.Second / 14, time.Second, 40},
		{"a heavy overload", 400, time.Second / 40, time.Second, 300},
	} {
		t.Run(c.name, func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				w.AllowBursts = true
				w.Must(counter.New(w.Operator, "/hits", counter.Text).Set(ctx, 0))

				w.StartClient("service", 0, func(ctx context.Context, p *sim.Process) {
					p.FixRoundTrip(roundTrip)
					w.Must(p.WithSession(ctx, func(conn *ops.Conn) error {
						hits := counter.New(conn, "/hits", counter.Text)
						failed, unknown := addAtIntervals(ctx, hits, c.calls, c.interval, c.timeout)
						wantAtMost(w, "failed calls", failed, c.maxFailed)
						wantAtMost(w, "calls with an unknown outcome", unknown, c.maxFailed/10)
						return nil
					}))
				})
			})
		})
	}
}

// addAtIntervals starts concurrent calls of Add. It returns how many failed, and how many of those have an unknown
// outcome.
func addAtIntervals(ctx context.Context, hits *counter.Counter, calls int, interval, timeout time.Duration) (failed, unknown int) {
	var failures, unknownOutcomes atomic.Int64
	var adding sync.WaitGroup
	for range calls {
		adding.Go(func() {
			limited, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()

			_, err := hits.Add(limited, 1)
			if err != nil {
				failures.Add(1)
			}
			if errors.Is(err, ops.ErrOutcomeUnknown) {
				unknownOutcomes.Add(1)
			}
		})
		await.Sleep(ctx, interval)
	}

	adding.Wait()
	return int(failures.Load()), int(unknownOutcomes.Load())
}
