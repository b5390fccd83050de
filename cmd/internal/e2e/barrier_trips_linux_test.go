package e2e_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// join returns when the first member of a new barrier waits, and sends nothing more until the barrier opens.
func (lab tripLab) join(ctx context.Context, t *testing.T, path string, n int) (wait func() error) {
	t.Helper()
	if _, err := lab.conn.Create(ctx, path, recipelayout.FormatMeeting(n, -1), ops.CreateOptions{Parents: true}); err != nil {
		t.Fatal(err)
	}
	p := wiretest.NewProxy(t, lab.server)
	conn, done := clustertest.Dial(t, p.Addr), make(chan error, 1)
	go func() { done <- barrier.NewMeeting(path, n).Join(ctx, conn) }()
	clustertest.Until(t, "the member has read the barrier, its znode and the barrier", func() bool { return p.Peek()[wire.OpGetData] == 3 })
	if _, _, err := conn.Exists(ctx, path); err != nil { // behind these reads
		t.Fatal(err)
	}
	return func() error { return <-done }
}

// isOpening reports whether a member's flight has its transaction: it arrives with a plain create.
func isOpening(f flight) bool { return slices.Contains(f.requests, wire.OpMulti) }

func TestBarrierOfSeveralTakesFewRoundTrips(t *testing.T) {
	t.Parallel()
	lab := newTripLab(t)
	const line = "barrier enter /barrier -n 3"
	first := lab.join(t.Context(), t, "/barrier", 3)
	waits := make(chan struct{})
	second := lab.startWith(t, line, func(r *flightProxy) {
		r.afterFlight = func(count int) {
			if count == 5 {
				close(waits)
			}
		}
	})
	ended := make(chan tripResult, 1)
	go func() { ended <- second() }()
	select {
	case <-waits:
	case res := <-ended:
		t.Fatalf("the second member has not waited: %+v", res)
	}
	checkRoundTrips(t, "the last member", lab.mustRun(t, line), 5)
	// Only two follow the opening.
	res := <-ended
	checkRoundTrips(t, "a member that waits", res, 7)
	if err := first(); err != nil || res.status != 0 {
		t.Errorf("the first member: %v; the second has the exit status %d: %s", err, res.status, res.stderr)
	}
}

func TestLastMemberPassesIfAnotherOpensFirst(t *testing.T) {
	t.Parallel()
	lab := newTripLab(t)
	first := lab.join(t.Context(), t, "/barrier", 2)
	res := lab.startWith(t, "barrier enter /barrier -n 2", func(r *flightProxy) {
		r.lossAt = isOpening
		r.beforeLoss = func() {
			if _, err := lab.conn.Set(t.Context(), "/barrier", recipelayout.FormatMeeting(2, 1), ops.Any); err != nil {
				t.Error(err)
			}
		}
	})()
	checkRoundTrips(t, "a refused opening", res, 7)
	if err := first(); err != nil || res.status != 0 {
		t.Errorf("the first member: %v; the last has the exit status %d: %s", err, res.status, res.stderr)
	}
}

func TestLastMemberKeepsItsPlaceIfAnotherHasJustLeft(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	for path, l := range map[string]loss{"/refused": noLoss, "/unanswered": lostReplies} {
		ctx, giveUp := context.WithCancel(t.Context())
		first, refused := lab.join(ctx, t, path, 2), make(chan struct{})
		last := lab.startWith(t, "barrier enter "+path+" -n 2", func(r *flightProxy) {
			r.lossAt, r.loss = isOpening, l
			r.beforeLoss = func() {
				giveUp()
				if err := first(); !errors.Is(err, context.Canceled) {
					t.Errorf("the member that gives up: %v", err)
				}
			}
			r.afterLoss = func() { close(refused) }
		})
		select {
		case <-refused:
		case <-time.After(clustertest.Patience):
			t.Fatalf("%s: the member has not tried to open the barrier", path)
		}
		lab.mustRun(t, "barrier enter "+path+" -n 2")
		data, _, err := lab.conn.Get(t.Context(), path)
		if res := last(); res.status != 0 || err != nil || !slices.Equal(data, recipelayout.FormatMeeting(2, 2)) {
			t.Errorf("%s: exit status %d, and the barrier has %q (%v): %s", path, res.status, data, err, res.stderr)
		}
	}
}

func TestLastMemberFindsItsRoundBehindALaterOne(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	first := lab.join(t.Context(), t, "/barrier", 2)
	res := lab.startWith(t, "barrier enter /barrier -n 2", func(r *flightProxy) {
		r.lossAt, r.loss = isOpening, lostReplies
		r.afterLoss = func() {
			if _, err := lab.conn.Set(t.Context(), "/barrier", recipelayout.FormatMeeting(2, 3), ops.Any); err != nil {
				t.Error(err)
			}
		}
	})()
	if err := first(); err != nil || res.status != 0 {
		t.Errorf("the first member: %v; the last has the exit status %d: %s", err, res.status, res.stderr)
	}
}
