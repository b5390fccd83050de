package simtest_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/recipes/hold"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/shard"
)

// service is the subject of a test about one rule for shared connections.
type service struct {
	*sim.World
	p    *sim.Process
	conn *ops.Conn
}

func runService(t *testing.T, f func(context.Context, service), needs ...sim.Feature) {
	t.Helper()
	sim.RunWithoutFaults(t, func(_ context.Context, w *sim.World) {
		startService(w, func(ctx context.Context, p *sim.Process, c *ops.Conn) { f(ctx, service{w, p, c}) })
	}, needs...)
}

// want fails the run unless err matches target, which may be nil.
func (s service) want(call string, err, target error) {
	if !errors.Is(err, target) {
		s.Failf("%s = %v, want %v", call, err, target)
	}
}

// require fails the run and ends the service unless err is nil.
func (s service) require(call string, err error) {
	if err != nil {
		s.want(call, err, nil)
		runtime.Goexit()
	}
}

func (s service) wantChildren(ctx context.Context, path string, want int) {
	if names, _, _ := s.Operator.Children(ctx, path); len(names) != want {
		s.Failf("%s has the children %q, want %d", path, names, want)
	}
}

// claim claims an item of /q on c.
func (s service) claim(ctx context.Context, c *ops.Conn) *queue.Item {
	item, err := openQueue(s.World, c).NewConsumer().TryNext(ctx)
	s.require("TryNext", err)
	return item
}

func (s service) pushAndClaim(ctx context.Context) *queue.Item {
	_, err := openQueue(s.World, s.Operator).Push(ctx, make([][]byte, 1), queue.PushOptions{})
	s.Must(err)
	return s.claim(ctx, s.conn)
}

func (s service) acquire(ctx context.Context, c *ops.Conn) *recipes.Held {
	held, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{})
	s.require("Acquire", err)
	return held
}

// within returns a context that expires after d.
func within(ctx context.Context, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(ctx, d)
	context.AfterFunc(ctx, cancel)
	return ctx
}

// start runs f until the returned function is called, which returns the error of f.
func start(ctx context.Context, f func(context.Context) error) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- f(ctx) }()
	return sync.OnceValue(func() error {
		cancel()
		return <-done
	})
}

func TestEndedItemLeavesNextClaimAlone(t *testing.T) {
	t.Parallel()

	endings := map[string]func(context.Context, service, *queue.Item){
		"Retry": func(ctx context.Context, s service, item *queue.Item) { s.want("Retry", item.Retry(ctx, 0), nil) },
		"unanswered Retry": func(ctx context.Context, s service, item *queue.Item) {
			// The request arrives, but its reply is lost.
			time.AfterFunc(roundTrip/4, func() { s.p.Disconnect(time.Second) })
			s.want("Retry", item.Retry(ctx, 0), nil)
		},
		"unanswered Done": func(ctx context.Context, s service, item *queue.Item) {
			s.want("Done", item.Done(within(ctx, roundTrip/4)), ops.ErrOutcomeUnknown)
			await.Sleep(ctx, roundTrip)

			// The next item gets the same name.
			_, err := s.Operator.Remove(ctx, "/q", ops.RemoveOptions{Recursive: true})
			s.Must(err)
			_, err = openQueue(s.World, s.Operator).Push(ctx, make([][]byte, 1), queue.PushOptions{})
			s.Must(err)
		},
	}

	needs := map[string][]sim.Feature{"unanswered Retry": {sim.ResumableSessions}}

	for name, end := range endings {
		for _, successor := range []string{"same Conn", "other Conn"} {
			t.Run(name+"/"+successor, func(t *testing.T) {
				runService(t, func(ctx context.Context, s service) {
					item := s.pushAndClaim(ctx)
					end(ctx, s, item)

					c := s.Operator
					if successor == "same Conn" {
						c = s.conn
					}
					next := s.claim(ctx, c)

					s.want("Release", item.Release(ctx), queue.ErrNotClaimed)
					s.want("Retry", item.Retry(ctx, time.Second), queue.ErrNotClaimed)
					s.want("Postpone", item.Postpone(ctx, time.Second), queue.ErrNotClaimed)
					s.want("Bury", item.Bury(ctx, "why"), queue.ErrNotClaimed)
					s.want("Done", item.Done(ctx), queue.ErrNotClaimed)
					deliver := func(*queue.Item) error { return errors.New("the item was delivered") }
					s.want("Deliver", openQueue(s.World, s.conn).NewConsumer().Deliver(ctx, item, 1, deliver), queue.ErrNotClaimed)

					s.want("Done of the next consumer", next.Done(ctx), nil)
				}, needs[name]...)
			})
		}
	}
}

func TestItemWhoseClaimWasDeletedDoesNotBlockItsConn(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		abandoned := s.pushAndClaim(ctx)
		s.Must(s.Operator.Delete(ctx, "/q/taken/"+abandoned.Name, ops.Any))

		next := s.claim(ctx, s.conn)
		s.want("Done of the old Item", abandoned.Done(ctx), queue.ErrNotClaimed)
		s.want("Done of the new Item", next.Done(ctx), nil)
	})
}

func TestOnlyGivingBackIgnoresContextAndFence(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		for want, ended := range map[error]context.Context{context.DeadlineExceeded: within(ctx, 0), ops.ErrFenced: ops.Fence(ctx, "/lost")} {
			item := s.pushAndClaim(ctx)
			s.want("Done", item.Done(ended), want)
			s.want("Bury", item.Bury(ended, "why"), want)
			s.want("Release", item.Release(ended), nil)
			s.want("Retry", s.claim(ctx, s.conn).Retry(ended, 0), nil)
			s.want("Postpone", s.claim(ctx, s.conn).Postpone(ended, time.Hour), nil)

			held := s.acquire(ctx, s.conn)
			s.want("Break", recipes.Break(ended, s.conn, recipes.Queued{Node: held.Node()}), want)
			s.want("Resign", election.Resign(ended, s.conn, &election.Leader{Node: held.Node()}, true, true), want)
			s.wantChildren(ctx, "/l", len(held.Nodes()))
			s.want("Held.Release", held.Release(ended), nil)
			s.wantChildren(ctx, "/l", 0)
		}
	})
}

func TestDeniedGivingBackCanBeRepeated(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		item, held := s.pushAndClaim(ctx), s.acquire(ctx, s.conn)

		allowOnly(ctx, s.World, "/q", wire.PermRead)
		allowOnly(ctx, s.World, "/l", wire.PermRead)
		s.want("denied Item.Release", item.Release(ctx), ops.ErrNoAuth)
		s.want("denied Held.Release", held.Release(ctx), ops.ErrNoAuth)

		allowOnly(ctx, s.World, "/q", wire.PermAll)
		allowOnly(ctx, s.World, "/l", wire.PermAll)
		s.want("Item.Release", item.Release(ctx), nil)
		s.want("Held.Release", held.Release(ctx), nil)
		s.wantChildren(ctx, "/l", 0)
	})
}

func TestDeliverKeepsNoClaim(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		k := openQueue(s.World, s.conn).NewConsumer()
		item := s.pushAndClaim(ctx)
		func() {
			defer func() { _ = recover() }()
			_ = k.Deliver(ctx, item, 1, func(*queue.Item) error { panic("a bug") })
		}()
		s.wantChildren(ctx, "/q/taken", 0)

		item = s.claim(ctx, s.conn)
		allowOnly(ctx, s.World, "/q/entries", wire.PermRead)
		s.want("Deliver", k.Deliver(ctx, item, 1, func(*queue.Item) error { return nil }), ops.ErrNoAuth)
		s.wantChildren(ctx, "/q/taken", 0)
		checkNotClosed(s.World, s.conn)
	})
}

func TestReleasedLockRunsNoCommandAndSendsNothing(t *testing.T) {
	testkind.Unix(t, "commands")
	runService(t, func(ctx context.Context, s service) {
		held := s.acquire(ctx, s.conn)
		s.want("Release", held.Release(ctx), nil)
		s.p.Disconnect(time.Minute)

		cmd := runner.Command{Argv: []string{"true"}, NoGuard: true}
		_, err := held.Run(ctx, cmd)
		s.want("Held.Run", err, runner.ErrNoLease)
		_, err = runner.Run(ctx, cmd, held)
		s.want("runner.Run", err, runner.ErrNoLease)
		s.want("second Release", held.Release(ctx), nil)
		checkNotClosed(s.World, s.conn)
	})
}

func TestReleaseWaitsAtMostOneSessionTimeout(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		held := s.acquire(ctx, s.conn)
		s.p.Disconnect(time.Hour)
		await.Sleep(ctx, time.Second)

		s.want("Release", held.Release(ctx), context.DeadlineExceeded)
		checkNotClosed(s.World, s.conn)
	}, sim.ResumableSessions)
}

func TestHoldKeepsConnAfterLosingItsLock(t *testing.T) {
	testkind.Unix(t, "lock files")
	runService(t, func(ctx context.Context, s service) {
		held := s.acquire(ctx, s.conn)
		s.Must(s.Operator.Delete(ctx, held.Node(), ops.Any))

		keeping, cancel := context.WithCancel(ctx)
		defer cancel()
		s.want("Keep", hold.Keep(keeping, held, func(string) error { return nil }, func(context.Context) { cancel() }), nil)
		checkNotClosed(s.World, s.conn)
	})
}

func TestMeetingJoinsNextRoundAfterSuccess(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		m, other := barrier.NewMeeting("/m", 2), barrier.NewMeeting("/m", 2)
		for range 3 {
			s.want("Join alone", m.Join(within(ctx, time.Second), s.conn), context.DeadlineExceeded)

			var joining sync.WaitGroup
			joining.Go(func() { s.want("the other Join", other.Join(ctx, s.conn), nil) })
			s.want("Join", m.Join(ctx, s.conn), nil)
			joining.Wait()
		}
	})
}

func TestGroupMembersOfOneNameTakeTurnsOnOneConn(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		stay := func(m *group.Member) func() error {
			stop := start(ctx, func(ctx context.Context) error { return m.Stay(ctx, s.conn, "/g") })
			await.Sleep(ctx, time.Second)
			return stop
		}
		wantData := func(want string) {
			if got, _, err := s.Operator.Get(ctx, "/g/id"); string(got) != want {
				s.Failf("the member's data = %q, %v, want %q", got, err, want)
			}
		}

		// A member that is not in the group does not keep the name from others.
		defer stay(&group.Member{ID: "id", Health: func(context.Context) error { return errors.New("unhealthy") }})() //nolint:errcheck // canceled
		stopFirst := stay(&group.Member{ID: "id", Data: []byte("first")})
		defer stay(&group.Member{ID: "id", Data: []byte("second")})() //nolint:errcheck // canceled
		s.want("Stay with Unique", stay(&group.Member{ID: "id", Unique: true})(), recipes.ErrBusy)
		wantData("first")

		s.want("Stay", stopFirst(), context.Canceled)
		await.Sleep(ctx, time.Second)
		wantData("second")
	})
}

func TestRestartedShardMemberOutlivesItsPredecessor(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		var starts atomic.Int32
		join := func(ctx context.Context) error {
			return shard.Join(ctx, s.conn, "/s", []string{"k"}, shard.Options{Do: func(ctx context.Context, _ string, _ *recipes.Held) {
				starts.Add(1)
				<-ctx.Done()
				time.Sleep(3 * time.Second)
			}})
		}

		stopFirst := start(ctx, join)
		await.Sleep(ctx, time.Second)
		stopSecond := start(ctx, join)
		s.want("the first Join", stopFirst(), nil)

		await.Sleep(ctx, 5*time.Second)
		if got := starts.Load(); got != 2 {
			s.Failf("Do was called %d times, want once for each member", got)
		}
		s.want("the second Join", stopSecond(), nil)
	})
}

// The reply to the member's deletion is lost, and a standby takes the name before the member has reconnected.
func TestLeavingMemberSparesItsStandby(t *testing.T) {
	t.Parallel()
	members := map[string]func(context.Context, *ops.Conn) error{
		"group": func(ctx context.Context, c *ops.Conn) error { return (&group.Member{ID: "id"}).Stay(ctx, c, "/r") },
		"shard": func(ctx context.Context, c *ops.Conn) error {
			return shard.Join(ctx, c, "/r", []string{"k"}, shard.Options{Name: "id", Do: func(ctx context.Context, _ string, _ *recipes.Held) { <-ctx.Done() }})
		},
	}

	for name, member := range members {
		t.Run(name, func(t *testing.T) {
			runService(t, func(ctx context.Context, s service) {
				stop := start(ctx, func(ctx context.Context) error { return member(ctx, s.conn) })
				await.Sleep(ctx, time.Second)

				var node string
				walk(ctx, s.World, "/r", func(path string, _ ops.Stat) {
					if ops.Base(path) == "id" {
						node = path
					}
				})
				_, _, deleted, err := s.Operator.GetW(ctx, node)
				s.Must(err)

				// The stall holds back the reply, and the connection is lost before it ends.
				var standby sync.WaitGroup
				standby.Go(func() {
					<-deleted
					s.p.Stall(time.Second)
					create(ctx, s.World, node)
					s.conn.Cut()
				})
				_ = stop()
				standby.Wait()

				_, err = s.Operator.Stat(ctx, node)
				s.want("Stat of the standby's znode", err, nil)
			})
		})
	}
}

func TestDeniedShardKeyLeavesOtherKeysRunning(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		create(ctx, s.World, "/s", shard.Lock("/s", "b"))
		allowOnly(ctx, s.World, shard.Lock("/s", "b"), wire.PermAdmin)

		starts, messages := 0, 0
		err := shard.Join(within(ctx, time.Minute), s.conn, "/s", []string{"a", "b"}, shard.Options{
			OnMessage: func(string) { messages++ },
			Do: func(ctx context.Context, _ string, _ *recipes.Held) {
				starts++
				<-ctx.Done()
			},
		})

		s.want("Join", err, nil)
		if starts != 1 || messages != 1 {
			s.Failf("got %d starts and %d messages, want 1 of each", starts, messages)
		}
	})
}

// The create request is in flight at the deadline, and the client may not list the lock to learn its outcome.
func TestInterruptedAttemptAtDeniedLockKeepsConn(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		create(ctx, s.World, "/l")
		allowOnly(ctx, s.World, "/l", wire.PermAdmin)

		for limit := roundTrip / 4; limit < 4*roundTrip; limit += roundTrip {
			if _, err := recipes.Enter(within(ctx, limit), s.conn, []string{"/l"}, recipes.LockOptions{}); err == nil {
				s.Failf("Enter() within %v succeeded, want an error", limit)
			}
			checkNotClosed(s.World, s.conn)
		}
	}, sim.EphemeralLists)
}

// Unlike in the previous test, the znode is created. It cannot be deleted, so it must go with the session.
func TestInterruptedAttemptAtCreateOnlyLockClosesConn(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		create(ctx, s.World, "/l")
		allowOnly(ctx, s.World, "/l", wire.PermAdmin|wire.PermCreate)

		for limit := roundTrip / 4; limit < 4*roundTrip && s.conn.Err() == nil; limit += roundTrip {
			if place, err := recipes.Enter(within(ctx, limit), s.conn, []string{"/l"}, recipes.LockOptions{}); err == nil {
				place.Leave()
				s.Failf("Enter() within %v succeeded, want an error", limit)
			}
		}

		if s.conn.Err() == nil {
			s.Failf("the Conn is still open, want it closed")
		}
	})
}

func TestWorkerThatMayNotLeadSaysSoOnceAndKeepsItsSession(t *testing.T) {
	runService(t, func(ctx context.Context, s service) {
		opts := pool.WorkerOptions{Do: func(context.Context, pool.Job) pool.Ending { return pool.Ending{} }}
		s.want("Work", pool.Work(within(ctx, 2*time.Second), s.Operator, "/p", opts), nil)
		allowOnly(ctx, s.World, "/p/leader", wire.PermAdmin)

		var messages []string
		opts.OnMessage = func(line string) { messages = append(messages, line) }
		s.want("Work", pool.Work(within(ctx, time.Minute), s.conn, "/p", opts), nil)

		checkNotClosed(s.World, s.conn)
		if len(messages) != 1 {
			s.Failf("got the messages %q, want one", messages)
		}
	})
}

// Servers that restart after a long outage revive the session, along with any znodes that it still has.
func TestWorkerThatGivesUpDuringOutageClosesConn(t *testing.T) {
	workers := []string{"pool", "shard", "queue worker"}
	for _, name := range workers {
		if !slices.ContainsFunc(sharedUses, func(use sharedUse) bool { return use.name == name }) {
			t.Fatalf("sharedUses has no entry %q, want one", name)
		}
	}

	forEachUse(t, func(_ context.Context, w *sim.World, use sharedUse) {
		if !slices.Contains(workers, use.name) {
			return
		}

		startService(w, func(ctx context.Context, p *sim.Process, c *ops.Conn) {
			time.AfterFunc(5*time.Second, func() { p.Disconnect(time.Hour) })
			use.run(ctx, &recipeCall{w: w, p: p, conn: c, path: "/r"})
			service{w, p, c}.want("Conn.Err after the worker has given up", c.Err(), ops.ErrClosed)
		})
	}, sim.ResumableSessions)
}
