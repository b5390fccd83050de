package simtest_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

// TestAddsWithDeadlinesOnOneConn checks that a Conn keeps completing almost one addition per round trip, however many
// calls with deadlines are waiting.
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
		{"overlapping calls", 140, time.Second / 14, time.Second, 0},
		{"overlapping calls with no time to wait", 140, time.Second / 18, 110 * time.Millisecond, 0},
		{"a heavy overload", 400, time.Second / 40, time.Second, 220},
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

// TestBusyConnLetsAFartherClientAdd checks that a Conn whose goroutines call Add in a loop does not starve a client with
// a longer round trip.
func TestBusyConnLetsAFartherClientAdd(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		w.AllowBursts = true
		w.Must(counter.New(w.Operator, "/ids", counter.Text).Set(ctx, 0))
		busy, stop := context.WithTimeout(ctx, time.Minute)
		defer stop()

		w.StartClient("near", 0, func(ctx context.Context, p *sim.Process) {
			p.FixRoundTrip(50 * time.Millisecond)
			w.Must(p.WithSession(ctx, func(conn *ops.Conn) error {
				var adding sync.WaitGroup
				for range 8 {
					adding.Go(func() {
						for busy.Err() == nil {
							_, _ = counter.New(conn, "/ids", counter.Text).Add(busy, 1) // only the other client's calls matter
						}
					})
				}
				adding.Wait()
				return nil
			}))
		})

		w.StartClient("far", time.Second, func(ctx context.Context, p *sim.Process) {
			defer stop()
			p.FixRoundTrip(61 * time.Millisecond)
			w.Must(p.WithSession(ctx, func(conn *ops.Conn) error {
				failed, _ := addAtIntervals(ctx, counter.New(conn, "/ids", counter.Text), 5, 5*time.Second, 5*time.Second)
				wantAtMost(w, "failed calls of the farther client", failed, 0)
				return nil
			}))
		})
		w.Wait()
	})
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
