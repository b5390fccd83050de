package barrier_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// kinds are the two barriers that wait for n processes. enter returns the function that leaves.
var kinds = []struct {
	name    string
	watches int // of a client that waits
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

// each runs a test for both kinds. enter starts to enter in a goroutine, until the test ends.
func each(t *testing.T, f func(t *testing.T, servers, path string, enter func(c *ops.Conn, n int) *entrant)) {
	s := clustertest.Start(t, 3)
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			f(t, s, "/b/"+k.name, func(c *ops.Conn, n int) *entrant {
				e := &entrant{watches: k.watches}
				ctx, stop := context.WithCancelCause(t.Context())
				e.stop = stop
				e.done = begin(t, func(context.Context) (err error) {
					e.leave, err = k.enter(ctx, c, n)
					return err
				})
				return e
			})
		})
	}
}

type entrant struct {
	watches int
	done    <-chan error
	stop    context.CancelCauseFunc
	leave   func(context.Context) error
}

// in waits until the entrant has passed the barrier. An entrant that passed too early would leave the
// others with too few, so that they would never pass: every test ends with a complete round.
func (e *entrant) in(t *testing.T) {
	t.Helper()
	if err := <-e.done; err != nil {
		t.Fatalf("does not pass: %v", err)
	}
}

// out has entrants leave at the same time.
func out(t *testing.T, all ...*entrant) {
	t.Helper()
	var wg sync.WaitGroup
	for _, e := range all {
		wg.Go(func() {
			if err := e.leave(t.Context()); err != nil {
				t.Errorf("does not leave: %v", err)
			}
		})
	}
	wg.Wait()
}

// waits fails if an entrant has passed. Servers have set the watches that it waits with: n in all.
func (e *entrant) waits(t *testing.T, servers string, n int) {
	t.Helper()
	armed(t, servers, n)
	select {
	case err := <-e.done:
		t.Fatalf("passed too early: %v", err)
	default:
	}
}

// waiting waits until the path has n children.
func waiting(t *testing.T, c *ops.Conn, path string, n int) {
	t.Helper()
	clustertest.Until(t, "they have entered", func() bool {
		if err := c.Sync(t.Context(), path); err != nil {
			t.Fatal(err)
		}
		names, _, err := c.Children(t.Context(), path)
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			t.Fatal(err)
		}
		return len(names) == n
	})
}

var errGivenUp = errors.New("given up")

func TestLostConnectionLetsNobodyPass(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	each(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *entrant) {
		k := wiretest.NewProxy(t, clustertest.First(s))
		other := clustertest.Dial(t, s)
		a := enter(clustertest.Dial(t, k.Addr), 2)
		waiting(t, other, path, 1)
		for range 3 {
			a.waits(t, s, a.watches)
			k.Sever()
		}
		b := enter(other, 2)
		a.in(t)
		b.in(t)
		out(t, a, b)
	})
}

func TestProcessWithALostSessionIsNotCounted(t *testing.T) {
	t.Parallel()
	each(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *entrant) {
		other, lost := clustertest.Dial(t, s), clustertest.Dial(t, s)
		a := enter(lost, 2)
		waiting(t, other, path, 1)
		clustertest.Until(t, "the client knows", func() bool { // the client may reconnect in between
			if err := lost.SessionHandle().End(t.Context()); err != nil {
				t.Fatal(err)
			}
			return lost.Err() != nil
		})
		if err := <-a.done; !errors.Is(err, ops.ErrSessionExpired) {
			t.Fatalf("%v", err)
		}
		b := enter(other, 2)
		waiting(t, other, path, 1)
		c := enter(clustertest.Dial(t, s), 2)
		b.in(t)
		c.in(t)
		out(t, b, c)
	})
}

func TestProcessThatGaveUpIsNotCounted(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	each(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *entrant) {
		c := clustertest.Dial(t, s)
		a := enter(clustertest.Dial(t, s), 2)
		waiting(t, c, path, 1)
		a.stop(errGivenUp)
		if err := <-a.done; !errors.Is(err, errGivenUp) {
			t.Fatalf("%v", err)
		}
		waiting(t, c, path, 0)
		b := enter(clustertest.Dial(t, s), 2)
		waiting(t, c, path, 1)
		d := enter(c, 2)
		b.in(t)
		d.in(t)
		out(t, b, d)
	})
}

func TestProcessAboveNWaitsForTheNextRound(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	each(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *entrant) {
		a, b := enter(clustertest.Dial(t, s), 2), enter(clustertest.Dial(t, s), 2)
		a.in(t)
		b.in(t)
		late := enter(clustertest.Dial(t, s), 2)
		// One of them does not wait for the other.
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(errGivenUp)
		if err := a.leave(ctx); err != nil && !errors.Is(err, errGivenUp) {
			t.Error(err)
		}
		out(t, b)
		next := enter(clustertest.Dial(t, s), 2)
		late.in(t)
		next.in(t)
		out(t, late, next)
	})
}

func TestProcessPassesAlthoughTheOthersLeaveFirst(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	each(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *entrant) {
		k := wiretest.NewProxy(t, clustertest.First(s))
		other := clustertest.Dial(t, s)
		slow := enter(clustertest.Dial(t, k.Addr), 3)
		waiting(t, other, path, 1)
		k.Close()
		k.Mute()
		a, b := enter(other, 3), enter(clustertest.Dial(t, s), 3)
		a.in(t)
		b.in(t)
		left := begin(t, func(ctx context.Context) error { return errors.Join(a.leave(ctx)) })
		also := begin(t, func(ctx context.Context) error { return errors.Join(b.leave(ctx)) })
		k.Open()
		k.Sever()
		slow.in(t)
		out(t, slow)
		if err := errors.Join(<-left, <-also); err != nil {
			t.Error(err)
		}
	})
}

// Some members of the crashed round still have a session.
func TestRemainsOfACrashedRoundLetNobodyIn(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 3)
	c, crashed := clustertest.Dial(t, s), clustertest.Dial(t, s)
	if _, err := crashed.Create(t.Context(), "/b/0-crashed", nil, ops.CreateOptions{Ephemeral: true, Parents: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), "/b/ready", nil, ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	enter := func() *entrant {
		e := &entrant{}
		own := clustertest.Dial(t, s)
		e.done = begin(t, func(ctx context.Context) error {
			m, err := barrier.Enter(ctx, own, "/b", 2)
			if err == nil {
				e.leave = m.Leave
			}
			return err
		})
		return e
	}
	a := enter()
	a.waits(t, s, 1) // for the crashed member
	if err := crashed.Close(); err != nil {
		t.Fatal(err)
	}
	b := enter()
	a.in(t)
	b.in(t)
	out(t, a, b)
	waiting(t, c, "/b", 0)
}

func TestRoundsStayInStepWhileConnectionsBreak(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	each(t, func(t *testing.T, s, _ string, enter func(*ops.Conn, int) *entrant) {
		const members, rounds = 4, 12
		var links []*wiretest.Proxy
		var all []string
		for addr := range strings.SplitSeq(s, ",") {
			links = append(links, wiretest.NewProxy(t, addr))
			all = append(all, links[len(links)-1].Addr)
		}
		var came [rounds]atomic.Int32
		var wg sync.WaitGroup
		for range members {
			c := clustertest.Dial(t, strings.Join(all, ","))
			wg.Go(func() {
				for round := range rounds {
					came[round].Add(1)
					e := enter(c, members)
					if err := <-e.done; err != nil {
						t.Errorf("round %d: %v", round, err)
						return
					}
					if n := came[round].Load(); n != members {
						t.Errorf("round %d: passed when %d had come", round, n)
					}
					if err := e.leave(t.Context()); err != nil {
						t.Errorf("round %d: %v", round, err)
						return
					}
				}
			})
		}
		for round := range rounds {
			clustertest.Until(t, "the round has started", func() bool { return t.Failed() || came[round].Load() > 0 })
			links[round%len(links)].Sever()
		}
		wg.Wait()
	})
}

// The late process sees the ready znode of the last round. Before it lists the members, that znode is deleted, and
// the first process of the next round arrives.
func TestProcessDoesNotTakeTheNextRoundForTheLast(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	proxy := wiretest.NewProxy(t, s)
	c := clustertest.Dial(t, s)
	if _, err := c.Create(t.Context(), "/b/ready", nil, ops.CreateOptions{Parents: true}); err != nil {
		t.Fatal(err)
	}
	enter := func(own *ops.Conn) <-chan error {
		return begin(t, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			_, err := barrier.Enter(ctx, own, "/b", 2)
			return err
		})
	}
	slow := clustertest.Dial(t, proxy.Addr)
	caught, free := proxy.Catch(wire.OpGetChildren2)
	late := enter(slow)
	<-caught
	first := enter(c)
	clustertest.Until(t, "the first process has entered", func() bool {
		names, _, err := c.Children(t.Context(), "/b")
		return err == nil && len(names) == 1 && names[0] != "ready"
	})
	free()
	if err := errors.Join(<-late, <-first); err != nil {
		t.Errorf("the two do not meet: %v", err)
	}
}
