package barrier_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// expire ends a session, and returns when its client knows.
func expire(t *testing.T, c *ops.Conn) {
	t.Helper()
	clustertest.Until(t, "the client knows", func() bool { // the client may reconnect in between
		mustSucceed(t, c.SessionHandle().End(t.Context()))
		return c.Err() != nil
	})
}

func TestProcessThatARoundHasSkippedWaitsForTheNext(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	join := func(m *barrier.Meeting, c *ops.Conn) <-chan error {
		return begin(t, func(ctx context.Context) error { return m.Join(ctx, c) })
	}
	observer, lost, first := clustertest.Dial(t, s), clustertest.Dial(t, s), barrier.NewMeeting("/b", 2)
	ended := join(first, lost)
	armed(t, s, 2)
	expire(t, lost)
	if err := <-ended; !errors.Is(err, ops.ErrSessionExpired) {
		t.Fatal(err)
	}
	second, third := join(barrier.NewMeeting("/b", 2), clustertest.Dial(t, s)), join(barrier.NewMeeting("/b", 2), clustertest.Dial(t, s))
	mustSucceed(t, <-second, <-third)
	again := join(first, clustertest.Dial(t, s))
	waiting(t, observer, "/b", 3) // the last round and the new znode
	mustSucceed(t, <-join(barrier.NewMeeting("/b", 2), observer), <-again)
}

// Earlier releases open a round without a record of the numbers that it skips.
func TestProcessThatMayHaveBeenSkippedWithoutARecordDoesNotPass(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 1)
	c := clustertest.Dial(t, s)
	for name, round := range map[string]struct {
		gone, last int // how many have come and gone before the process, which has the next number; the last of the round
		want       error
	}{
		"skipped": {last: 2, want: ops.ErrOutcomeUnknown},
		"no-gap":  {last: 1},
		"last":    {gone: 2, last: 2},
	} {
		path := "/" + name
		_, err := c.Create(t.Context(), path, recipelayout.FormatMeeting(2, -1), ops.CreateOptions{})
		mustSucceed(t, err)
		for range round.gone {
			node, err := c.Create(t.Context(), path+"/gone-", nil, ops.CreateOptions{Sequential: true})
			mustSucceed(t, err, c.Delete(t.Context(), node, ops.Any))
		}
		proxy := wiretest.NewProxy(t, s)
		lost, m := clustertest.Dial(t, proxy.Addr), barrier.NewMeeting(path, 2)
		ended := begin(t, func(ctx context.Context) error { return m.Join(ctx, lost) })
		clustertest.Until(t, "it reads its znode", func() bool { return proxy.Peek()[wire.OpGetData] >= 2 })
		expire(t, lost)
		if err := <-ended; !errors.Is(err, ops.ErrSessionExpired) {
			t.Fatal(err)
		}
		_, err = c.Set(t.Context(), path, recipelayout.FormatMeeting(2, int64(round.last)), ops.Any)
		mustSucceed(t, err)
		if err := m.Join(t.Context(), c); !errors.Is(err, round.want) {
			t.Errorf("%s: %v, want %v", name, err, round.want)
		}
	}
}

func TestProcessThatGivesUpDoesNotTakeAnUnrecordedSkipForItsRound(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	c, proxy := clustertest.Dial(t, s), wiretest.NewProxy(t, s)
	_, err := c.Create(t.Context(), "/b", recipelayout.FormatMeeting(2, -1), ops.CreateOptions{})
	mustSucceed(t, err)
	own := clustertest.Dial(t, proxy.Addr)
	waits, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	ended := begin(t, func(context.Context) error { return barrier.NewMeeting("/b", 2).Join(waits, own) })
	clustertest.Until(t, "it reads its znode, and the barrier again", func() bool { return proxy.Peek()[wire.OpGetData] >= 3 })
	caught, free := proxy.Catch(wire.OpDelete)
	defer free()
	giveUp()
	<-caught
	_, err = c.Set(t.Context(), "/b", recipelayout.FormatMeeting(2, 2), ops.Any)
	mustSucceed(t, err)
	free()
	if err := <-ended; !errors.Is(err, ops.ErrOutcomeUnknown) || own.Err() != nil {
		t.Errorf("it returns %v; its session: %v", err, own.Err())
	}
}

func TestWaiterRemembersItsZnodeAcrossSessions(t *testing.T) {
	t.Parallel()
	s, ctx := clustertest.Start(t, 1), t.Context()
	before, after := clustertest.Dial(t, s), clustertest.Dial(t, s)
	_, err := barrier.MakeLatch(ctx, after, "/latch", 1)
	mustSucceed(t, err, barrier.Close(ctx, after, "/gate"))
	gate, latch := barrier.Waiter{Path: "/gate"}, barrier.Waiter{Path: "/latch"}
	if g, l := gate.PassGate(ctx, before, true), latch.PassLatch(ctx, before, true); !errors.Is(g, recipes.ErrBusy) || !errors.Is(l, recipes.ErrBusy) {
		t.Fatal(g, l)
	}
	mustSucceed(t, barrier.Open(ctx, after, "/gate"), barrier.Close(ctx, after, "/gate"), after.Delete(ctx, "/latch", ops.Any))
	if err := gate.PassGate(ctx, after, true); err != nil {
		t.Errorf("a gate that was open in between: %v", err)
	}
	if err := latch.PassLatch(ctx, after, true); !errors.Is(err, ops.ErrNoNode) {
		t.Errorf("a latch that was deleted: %v", err)
	}
}

func TestProcessesWithOneIDCountOnce(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 1)
	for path, enter := range map[string]func(ctx context.Context, c *ops.Conn, id string) error{
		"/meeting": func(ctx context.Context, c *ops.Conn, id string) error {
			m := barrier.NewMeeting("/meeting", 2)
			m.ID = id
			return m.Join(ctx, c)
		},
		"/double": func(ctx context.Context, c *ops.Conn, id string) error {
			_, err := barrier.EnterWith(ctx, c, "/double", 2, barrier.Options{ID: id})
			return err
		},
	} {
		observer := clustertest.Dial(t, s)
		var done []<-chan error
		for i, id := range []string{"a", "a", "b"} {
			waiting(t, observer, path, i)
			c := clustertest.Dial(t, s)
			done = append(done, begin(t, func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, time.Minute)
				defer cancel()
				return enter(ctx, c, id)
			}))
		}
		mustSucceed(t, <-done[1], <-done[2]) // b has no partner if the two others have met
	}
}

func TestMemberWithAnotherNIsRefused(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	each(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *entrant) {
		c := clustertest.Dial(t, s)
		a := enter(clustertest.Dial(t, s), 2)
		waiting(t, c, path, 1)
		for _, n := range []int{1, 3} {
			if err := <-enter(c, n).done; !errors.Is(err, barrier.ErrOther) {
				t.Fatalf("with %d: %v", n, err)
			}
		}
		b := enter(c, 2)
		a.in(t)
		b.in(t)
		out(t, a, b)
	})
}

func TestCrowdEntersADoubleBarrierNAtATime(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 1)
	observer := clustertest.Dial(t, s)
	var done []<-chan error
	var opens []func()
	var mu sync.Mutex
	inside, most := 0, 0
	for range 6 {
		proxy := wiretest.NewProxy(t, s)
		c := clustertest.Dial(t, proxy.Addr)
		caught, free := proxy.Catch(wire.OpGetData) // after its znode is created, and before it counts the members
		done = append(done, begin(t, func(ctx context.Context) error {
			m, err := barrier.Enter(ctx, c, "/b", 2)
			if err != nil {
				return err
			}
			mu.Lock()
			inside++
			most = max(most, inside)
			mu.Unlock()
			time.Sleep(100 * time.Millisecond) // the work, during which others could come in
			mu.Lock()
			inside--
			mu.Unlock()
			return m.Leave(ctx)
		}))
		<-caught
		opens = append(opens, free)
	}
	waiting(t, observer, "/b", 6)
	for _, free := range opens {
		free()
	}
	for _, d := range done {
		mustSucceed(t, <-d)
	}
	if most > 2 {
		t.Errorf("%d members were inside a barrier of 2", most)
	}
}
