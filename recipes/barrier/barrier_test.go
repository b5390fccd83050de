package barrier_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// barrierKinds lists the two barriers that wait for n participants: a cyclic barrier (type barrier.Meeting) and a
// double barrier (type barrier.Member). The "enter" function blocks until the barrier opens, and returns a function
// that leaves the barrier.
var barrierKinds = []struct {
	name    string
	watches int // number of watches that a waiting client sets
	enter   func(ctx context.Context, c *ops.Conn, n int) (leave func(context.Context) error, err error)
}{
	{"meeting", 2, func(ctx context.Context, c *ops.Conn, n int) (func(context.Context) error, error) {
		return func(context.Context) error { return nil }, barrier.NewMeeting("/b/meeting", n).Join(ctx, c)
	}},
	{"member", 2, func(ctx context.Context, c *ops.Conn, n int) (func(context.Context) error, error) {
		m, err := barrier.Enter(ctx, c, "/b/member", n)
		if err != nil {
			return nil, err
		}
		return m.Leave, nil
	}},
}

// forEachBarrierKind runs f as a subtest for each kind of barrier. f receives an "enter" function, which starts a
// participant in the background. All participants are canceled when the subtest finishes.
func forEachBarrierKind(t *testing.T, f func(t *testing.T, servers, path string, enter func(c *ops.Conn, n int) *participant)) {
	s := clustertest.Start(t, 3)
	for _, k := range barrierKinds {
		t.Run(k.name, func(t *testing.T) {
			f(t, s, "/b/"+k.name, func(c *ops.Conn, n int) *participant {
				e := &participant{watches: k.watches}
				ctx, stop := context.WithCancelCause(t.Context())
				e.stop = stop
				e.done = runAsync(t, func(context.Context) (err error) {
					e.leave, err = k.enter(ctx, c, n)
					return err
				})
				return e
			})
		})
	}
}

type participant struct {
	watches int
	done    <-chan error
	stop    context.CancelCauseFunc
	leave   func(context.Context) error
}

// awaitPassed waits until the participant has passed the barrier, and fails the test after an error or a timeout.
func (p *participant) awaitPassed(t *testing.T) {
	t.Helper()
	require.NoError(t, <-p.done, "entering the barrier")
}

// leaveAll makes the participants leave the barrier concurrently.
func leaveAll(t *testing.T, all ...*participant) {
	t.Helper()
	var wg sync.WaitGroup
	for _, e := range all {
		wg.Go(func() {
			assert.NoError(t, e.leave(t.Context()), "leaving the barrier")
		})
	}
	wg.Wait()
}

// requireBlocked checks that the participant has not passed the barrier. It first waits until the servers have n
// watches in total, which shows that the participant has started waiting.
func (p *participant) requireBlocked(t *testing.T, servers string, n int) {
	t.Helper()
	awaitWatches(t, servers, n)
	select {
	case err := <-p.done:
		t.Fatalf("entering the barrier returned %v, want it to block", err)
	default:
	}
}

// awaitChildren waits until the path has n children.
func awaitChildren(t *testing.T, c *ops.Conn, path string, n int) {
	t.Helper()
	testwait.Until(t, fmt.Sprintf("%s has %d children", path, n), func() bool { return len(clustertest.Children(t, c, path)) == n })
}

var errCanceled = errors.New("canceled by the test")

func TestConnectionLossDoesNotOpenBarrier(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		k := wiretest.NewProxy(t, testzk.First(s))
		other := testzk.Dial(t, s)
		a := enter(testzk.Dial(t, k.Addr), 2)
		awaitChildren(t, other, path, 1)

		for range 3 {
			a.requireBlocked(t, s, a.watches)
			k.Sever()
		}

		b := enter(other, 2)
		a.awaitPassed(t)
		b.awaitPassed(t)
		leaveAll(t, a, b)
	})
}

func TestBarrierDoesNotCountParticipantWhoseSessionExpired(t *testing.T) {
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		other, lost := testzk.Dial(t, s), testzk.Dial(t, s)
		a := enter(lost, 2)
		awaitChildren(t, other, path, 1)

		expireSession(t, lost)
		require.ErrorIs(t, <-a.done, ops.ErrSessionExpired, "entering on an expired session")

		b := enter(other, 2)
		awaitChildren(t, other, path, 1)
		c := enter(testzk.Dial(t, s), 2)
		b.awaitPassed(t)
		c.awaitPassed(t)
		leaveAll(t, b, c)
	})
}

func TestBarrierDoesNotCountCanceledParticipant(t *testing.T) {
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		c := testzk.Dial(t, s)
		a := enter(testzk.Dial(t, s), 2)
		awaitChildren(t, c, path, 1)

		a.stop(errCanceled)
		require.ErrorIs(t, <-a.done, errCanceled, "entering with a canceled context")
		awaitChildren(t, c, path, 0)

		b := enter(testzk.Dial(t, s), 2)
		awaitChildren(t, c, path, 1)
		d := enter(c, 2)
		b.awaitPassed(t)
		d.awaitPassed(t)
		leaveAll(t, b, d)
	})
}

func TestParticipantArrivingAtFullBarrierWaitsForNextOpening(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		a, b := enter(testzk.Dial(t, s), 2), enter(testzk.Dial(t, s), 2)
		a.awaitPassed(t)
		b.awaitPassed(t)

		late := enter(testzk.Dial(t, s), 2)

		// Participant "a" leaves the barrier with a canceled context, so it does not wait for participant "b".
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(errCanceled)
		if err := a.leave(ctx); err != nil && !errors.Is(err, errCanceled) {
			t.Errorf("leaving returned %v, want nil or %v", err, errCanceled)
		}
		leaveAll(t, b)

		next := enter(testzk.Dial(t, s), 2)
		late.awaitPassed(t)
		next.awaitPassed(t)
		leaveAll(t, late, next)
	})
}

func TestSlowParticipantPassesBarrierAfterOthersStartLeaving(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		k := wiretest.NewProxy(t, testzk.First(s))
		other := testzk.Dial(t, s)
		slow := enter(testzk.Dial(t, k.Addr), 3)
		awaitChildren(t, other, path, 1)
		k.Close()
		k.Mute()

		a, b := enter(other, 3), enter(testzk.Dial(t, s), 3)
		a.awaitPassed(t)
		b.awaitPassed(t)

		left := runAsync(t, func(ctx context.Context) error { return errors.Join(a.leave(ctx)) })
		also := runAsync(t, func(ctx context.Context) error { return errors.Join(b.leave(ctx)) })

		k.Open()
		k.Sever()
		slow.awaitPassed(t)
		leaveAll(t, slow)
		assert.NoError(t, errors.Join(<-left, <-also), "leaving the barrier")
	})
}

// The znode "ready" signals that a double barrier is open. In this test, an earlier use of the barrier has left that
// znode behind, along with the znode of a crashed member. New participants must wait until the crashed member's
// session is closed.
func TestDoubleBarrierIsNotOpenedByZnodeLeftFromPreviousUse(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 3)
	c, crashed := testzk.Dial(t, s), testzk.Dial(t, s)
	_, err := crashed.Create(t.Context(), "/b/0-crashed", nil, ops.CreateOptions{Ephemeral: true, Parents: true})
	require.NoError(t, err, "Create")
	_, err = c.Create(t.Context(), "/b/ready", nil, ops.CreateOptions{})
	require.NoError(t, err, "Create")

	enter := func() *participant {
		e := &participant{}
		own := testzk.Dial(t, s)
		e.done = runAsync(t, func(ctx context.Context) error {
			m, err := barrier.Enter(ctx, own, "/b", 2)
			if err == nil {
				e.leave = m.Leave
			}
			return err
		})
		return e
	}

	a := enter()
	a.requireBlocked(t, s, 1) // participant a watches the crashed member's znode

	must.Close(t, crashed)
	b := enter()
	a.awaitPassed(t)
	b.awaitPassed(t)

	leaveAll(t, a, b)
	awaitChildren(t, c, "/b", 0)
}

func TestReusedBarrierWaitsForAllParticipantsDespiteDisconnects(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, _ string, enter func(*ops.Conn, int) *participant) {
		const members, rounds = 4, 12
		var links []*wiretest.Proxy
		var all []string
		for addr := range strings.SplitSeq(s, ",") {
			links = append(links, wiretest.NewProxy(t, addr))
			all = append(all, links[len(links)-1].Addr)
		}

		var arrived [rounds]atomic.Int32
		var wg sync.WaitGroup
		for range members {
			c := testzk.Dial(t, strings.Join(all, ","))
			wg.Go(func() {
				for round := range rounds {
					arrived[round].Add(1)
					e := enter(c, members)
					if !assert.NoError(t, <-e.done, "entering round %v", round) {
						return
					}
					assert.Equal(t, int32(members), arrived[round].Load(), "arrivals when round %v opened", round)
					if !assert.NoError(t, e.leave(t.Context()), "leaving round %v", round) {
						return
					}
				}
			})
		}

		for round := range rounds {
			testwait.Until(t, "the round has started", func() bool { return t.Failed() || arrived[round].Load() > 0 })
			links[round%len(links)].Sever()
		}
		wg.Wait()
	})
}

// A double barrier was left open by its previous use. Client A sees the open barrier. Before A lists the members,
// client B resets the barrier and starts waiting. A must enter together with B instead of waiting for B to leave.
func TestClientEntersDoubleBarrierThatIsResetConcurrently(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	proxy := wiretest.NewProxy(t, s)
	c := testzk.Dial(t, s)
	_, err := c.Create(t.Context(), "/b/ready", nil, ops.CreateOptions{Parents: true})
	require.NoError(t, err, "Create")

	enter := func(own *ops.Conn) <-chan error {
		return runAsync(t, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, testwait.Timeout)
			defer cancel()
			_, err := barrier.Enter(ctx, own, "/b", 2)
			return err
		})
	}

	slow := testzk.Dial(t, proxy.Addr)
	caught, free := proxy.Catch(wire.OpGetChildren2)
	late := enter(slow)
	<-caught

	first := enter(c)
	testwait.Until(t, "the first process has entered", func() bool {
		names, _, err := c.Children(t.Context(), "/b")
		return err == nil && len(names) == 1 && names[0] != "ready"
	})

	free()
	assert.NoError(t, errors.Join(<-late, <-first), "Enter of both participants")
}
