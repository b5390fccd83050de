package cmd_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/recipelayout"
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
	checkRoundTrips(t, "the last member", lab.mustRun(t, line), 4)
	// Only two follow the opening. A member that has waited must not risk its place by closing behind its read.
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
		r.beforeLoss = func() {
			if _, err := lab.conn.Set(t.Context(), "/barrier", recipelayout.FormatMeeting(2, 1), ops.Any); err != nil {
				t.Error(err)
			}
		}
	})()
	checkRoundTrips(t, "a refused opening", res, 4)
	if err := first(); err != nil || res.status != 0 {
		t.Errorf("the first member: %v; the last has the exit status %d: %s", err, res.status, res.stderr)
	}
}

func TestLastMemberArrivesAgainIfAnotherHasJustLeft(t *testing.T) {
	t.Parallel()
	lab := newTripLab(t)
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	first := lab.join(ctx, t, "/barrier", 2)
	last := lab.startWith(t, "barrier enter /barrier -n 2", func(r *flightProxy) {
		r.beforeLoss = func() {
			giveUp()
			if err := first(); !errors.Is(err, context.Canceled) {
				t.Errorf("the member that gives up: %v", err)
			}
		}
	})
	clustertest.Until(t, "the member has a new znode", func() bool {
		names := clustertest.Children(t, lab.conn, "/barrier")
		if len(names) != 1 {
			return false
		}
		number, _ := recipelayout.MeetingNumber(names[0])
		return number == 2
	})
	lab.mustRun(t, "barrier enter /barrier -n 2")
	if res := last(); res.status != 0 {
		t.Fatalf("exit status %d: %s", res.status, res.stderr)
	}
}

// The rounds of a release do not record whom they skip.
func TestLastMemberDoesNotTakeAnUnrecordedSkipForItsRound(t *testing.T) {
	t.Parallel()
	lab := newTripLab(t)
	for path, l := range map[string]loss{"/refused": noLoss, "/unanswered": lostReplies} {
		ctx, giveUp := context.WithCancel(t.Context())
		first := lab.join(ctx, t, path, 2)
		res := lab.startWith(t, "barrier enter "+path+" -n 2", func(r *flightProxy) {
			r.loss = l
			r.beforeLoss = func() {
				giveUp()
				_ = first() // it gives up
			}
			r.afterFlight = lab.nextRoundAtReconnect(t, path)
		})()
		giveUp()
		if res.status != 74 || !strings.Contains(res.stderr, "may have been counted") {
			t.Errorf("%s: exit status %d after %v: %s", path, res.status, res.flights, res.stderr)
		}
	}
}

func TestLastMemberFindsItsRoundBehindALaterOne(t *testing.T) {
	t.Parallel()
	lab := newTripLab(t)
	first := lab.join(t.Context(), t, "/barrier", 2)
	res := lab.startWith(t, "barrier enter /barrier -n 2", func(r *flightProxy) {
		r.loss, r.afterFlight = lostReplies, lab.nextRoundAtReconnect(t, "/barrier")
	})()
	if err := first(); err != nil || res.status != 0 {
		t.Errorf("the first member: %v; the last has the exit status %d: %s", err, res.status, res.stderr)
	}
}

// nextRoundAtReconnect returns an afterFlight that lets the numbers 2 and 3 through, after the four round trips of a last
// member and before it reads again.
func (lab tripLab) nextRoundAtReconnect(t *testing.T, path string) func(count int) {
	open := sync.OnceFunc(func() { // also holds up the next connection
		if _, err := lab.conn.Set(t.Context(), path, recipelayout.FormatMeeting(2, 3), ops.Any); err != nil {
			t.Error(err)
		}
	})
	return func(count int) {
		if count > 4 {
			open()
		}
	}
}
