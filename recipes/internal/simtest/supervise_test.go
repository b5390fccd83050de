package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/group"
)

// supervised is a process that runs ops.Supervise.
type supervised struct {
	*sim.Process

	world    *sim.World
	stop     context.CancelCauseFunc
	messages []string // guarded by the world's check lock
	result   error    // valid once the process is done
}

// startSupervised starts a process after a delay. It adds the address, the session timeout and OnMessage to cfg.
func startSupervised(ctx context.Context, w *sim.World, name string, after time.Duration, cfg ops.Config, tasks ...ops.Task) *supervised {
	ctx, stop := context.WithCancelCause(ctx)
	s := &supervised{world: w, stop: stop}
	s.Process = w.StartService(name, after, func(_ context.Context, p *sim.Process) {
		cfg.Servers = []string{p.Addr()}
		cfg.SessionTimeout = sim.SessionTimeout
		cfg.OnMessage = func(line string) {
			p.Logf("says: %s", line)
			w.WithCheckLock(func() { s.messages = append(s.messages, line) })
		}
		s.result = ops.Supervise(ctx, cfg, tasks...)
	})
	return s
}

// count returns the number of messages that contain text.
func (s *supervised) count(text string) (n int) {
	s.world.WithCheckLock(func() {
		for _, line := range s.messages {
			if strings.Contains(line, text) {
				n++
			}
		}
	})
	return n
}

// idleTask does nothing, and counts its runs.
type idleTask struct {
	runs      atomic.Int32
	isRunning atomic.Bool
	conn      atomic.Pointer[ops.Conn]
}

func (i *idleTask) run(ctx context.Context, c *ops.Conn) error {
	i.conn.Store(c)
	i.runs.Add(1)
	i.isRunning.Store(true)
	defer i.isRunning.Store(false)

	<-ctx.Done()
	return context.Cause(ctx)
}

func (i *idleTask) expect(w *sim.World, when string, runs int32, isRunning bool) {
	if i.runs.Load() != runs || i.isRunning.Load() != isRunning {
		w.Failf("%s, the task has %d runs and running=%t, want %d and %t", when, i.runs.Load(), i.isRunning.Load(), runs, isRunning)
	}
}

func TestSupervisedServicesKeepOneLeaderAndAgreeOnTheirPeers(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		var names []string
		for i := range w.Between(1, 3) {
			names = append(names, fmt.Sprint("service", i))
		}

		leaders := holders{}
		peers, configs := map[string][]string{}, map[string]string{}
		for _, name := range names {
			lead := func(ctx context.Context, c *ops.Conn) error {
				return election.Run(ctx, c, "/leader", name, func(ctx context.Context, _ int64) error {
					h := &holder{name: name, conn: c}
					w.WithCheckLock(func() {
						if others := leaders.conflicting(w, h); len(others) > 0 {
							w.Failf("%s leads together with %v, want one leader", name, others)
						}
						leaders[h] = true
					})
					defer w.WithCheckLock(func() { delete(leaders, h) })

					if w.Now() < sim.FaultWindow {
						await.Sleep(ctx, 3*time.Second)
						return errors.New("the term has failed")
					}
					<-ctx.Done()
					return nil
				})
			}
			register := func(ctx context.Context, c *ops.Conn) error { return (&group.Member{ID: name}).Stay(ctx, c, "/g") }
			discover := func(ctx context.Context, c *ops.Conn) error {
				return group.Watch(ctx, c, "/g", func(members []group.Entry) {
					w.WithCheckLock(func() { peers[name] = idsOf(members) })
				})
			}
			configure := func(ctx context.Context, c *ops.Conn) error {
				return watch.Value(ctx, c, "/config", func(data []byte, _ bool) {
					w.WithCheckLock(func() { configs[name] = string(data) })
				})
			}
			startSupervised(ctx, w, name, w.Duration(5*time.Second), ops.Config{}, lead, register, discover, configure)
		}

		w.Schedule(w.Duration(sim.FaultWindow), func(ctx context.Context) {
			_, err := w.Operator.Create(ctx, "/config", []byte("new"), ops.CreateOptions{})
			w.Must(err)
		})

		w.AwaitFaultsOver()
		w.Eventually(func() (unmet string) {
			w.WithCheckLock(func() {
				if len(leaders) != 1 {
					unmet = fmt.Sprintf("%d services lead, want 1", len(leaders))
				}
				for _, name := range names {
					if !slices.Equal(peers[name], names) || configs[name] != "new" {
						unmet = fmt.Sprintf("%s knows %q and %q, want %q and the new configuration", name, peers[name], configs[name], names)
					}
				}
			})
			return unmet
		})
	})
}

func idsOf(members []group.Entry) (ids []string) {
	for _, m := range members {
		ids = append(ids, m.ID)
	}
	return ids
}

func TestSuperviseRestartsOnlyTheTaskThatReturnsAndBacksOff(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		var healthy idleTask
		s := startSupervised(ctx, w, "service", 0, ops.Config{}, healthy.run,
			func(context.Context, *ops.Conn) error { return errors.New("broken") },
			func(context.Context, *ops.Conn) error { return nil })

		// The intervals double from 100 ms to 8 s, and jitter adds up to a quarter.
		for _, want := range []struct {
			after       time.Duration
			least, most int
		}{{20 * time.Second, 8, 8}, {200 * time.Second, 28, 34}} {
			await.Sleep(ctx, want.after)
			for _, message := range []string{"restarting a task: broken", "returned without an error"} {
				if n := s.count(message); n < want.least || n > want.most {
					w.Failf("after %v, %d messages say %q, want %d to %d", w.Now(), n, message, want.least, want.most)
				}
			}
		}
		healthy.expect(w, "beside failing tasks", 1, true)
	})
}

func TestSuperviseGivesUpASessionOnlyAfterASessionTimeoutWithoutAServer(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		var task idleTask
		s := startSupervised(ctx, w, "service", 0, ops.Config{}, task.run)
		await.Sleep(ctx, time.Second)

		// The outage is longer than the connect timeout.
		s.Disconnect(6 * time.Second)
		await.Sleep(ctx, time.Minute)
		task.expect(w, "after a short outage", 1, true)
		if s.count("no server can be reached") == 0 || s.count("a server is reachable again") != 1 {
			w.Failf("the messages do not report the start and the end of the outage")
		}

		s.Disconnect(3 * sim.SessionTimeout)
		await.Sleep(ctx, sim.SessionTimeout-time.Second)
		task.expect(w, "just before the session timeout", 1, true)
		await.Sleep(ctx, 2*time.Second)
		task.expect(w, "just after the session timeout", 1, false)

		await.Sleep(ctx, time.Minute)
		task.expect(w, "after a long outage", 2, true)
	}, sim.ResumableSessions)
}

// A cleanup gives up one session timeout after it has sent its request. The session must end by then, although the
// client notices a silent server only later.
func TestSuperviseCountsAnOutageFromTheFirstUnansweredRequest(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		var task idleTask
		s := startSupervised(ctx, w, "service", 0, ops.Config{}, task.run)
		await.Sleep(ctx, time.Second)

		s.Stall(3 * sim.SessionTimeout)
		w.Schedule(0, func(ctx context.Context) { _ = task.conn.Load().Sync(ctx, "/") })
		await.Sleep(ctx, sim.SessionTimeout-time.Second)
		task.expect(w, "just before the session timeout", 1, true)
		await.Sleep(ctx, 2*time.Second)
		task.expect(w, "just after the session timeout", 1, false)
	}, sim.ResumableSessions)
}

func TestSuperviseEndsAnOutageOnlyForAConnectionThatAnswers(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		// Each process reconnects in the middle of an outage that lasts longer than the session timeout.
		var answered, unanswered idleTask
		for name, task := range map[string]*idleTask{"answered": &answered, "unanswered": &unanswered} {
			s := startSupervised(ctx, w, name, 0, ops.Config{}, task.run)
			w.Schedule(time.Second, func(ctx context.Context) {
				c := task.conn.Load()
				s.Disconnect(4 * time.Second)
				await.Sleep(ctx, 4*time.Second)
				for !c.Connected() && await.Sleep(ctx, 10*time.Millisecond) {
				}

				if task == &unanswered {
					s.Stall(time.Second)
				}
				w.Schedule(0, func(ctx context.Context) { _ = c.Sync(ctx, "/") })
				await.Sleep(ctx, 100*time.Millisecond)
				s.Disconnect(time.Minute)
			})
		}

		await.Sleep(ctx, sim.SessionTimeout+2*time.Second)
		answered.expect(w, "after two short outages", 1, true)
		unanswered.expect(w, "after one long outage", 1, false)
	}, sim.ResumableSessions)
}

func TestSuperviseWaitsForTheFirstSessionUnlessItHasAStartTimeout(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		const outage = 10 * time.Minute
		var task idleTask
		var ownReports atomic.Int32
		cfg := ops.Config{Starting: func(error) { ownReports.Add(1) }}
		patient := startSupervised(ctx, w, "patient", time.Second, cfg, task.run)
		limited := startSupervised(ctx, w, "limited", time.Second, ops.Config{StartTimeout: time.Minute})
		patient.Disconnect(outage)
		limited.Disconnect(outage)

		await.Sleep(ctx, outage-time.Second)
		if !limited.Done() || !errors.Is(limited.result, ops.ErrNoServer) {
			w.Failf("with a StartTimeout, Supervise has not failed with ErrNoServer")
		}
		task.expect(w, "during the outage", 0, false)
		if patient.count("waiting for a server") == 0 || ownReports.Load() != 1 {
			w.Failf("the outage was not reported to both OnMessage and Starting")
		}

		await.Sleep(ctx, 10*time.Second)
		task.expect(w, "after the outage", 1, true)
	})
}

func TestSuperviseLimitsAShutdownOnlyDuringAnOutage(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		errStopped := errors.New("stopped")
		register := func(ctx context.Context, c *ops.Conn) error { return (&group.Member{ID: "a"}).Stay(ctx, c, "/g") }
		cutOff := startSupervised(ctx, w, "cut off", 0, ops.Config{}, register)
		slow := startSupervised(ctx, w, "slow", 0, ops.Config{}, func(ctx context.Context, c *ops.Conn) error {
			<-ctx.Done()
			time.Sleep(time.Minute)
			if _, err := c.Create(context.WithoutCancel(ctx), "/late", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
				w.Failf("a task that stops slowly cannot write: %v", err)
			}
			return nil
		})
		await.Sleep(ctx, time.Second)

		cutOff.Disconnect(time.Hour)
		cutOff.stop(errStopped)
		slow.stop(errStopped)
		await.Sleep(ctx, ops.DefaultConnectTimeout+time.Second)
		if !cutOff.Done() || !errors.Is(cutOff.result, errStopped) {
			w.Failf("Supervise has not returned the cause of its context after the connect timeout")
		}
		if slow.Done() {
			w.Failf("Supervise has returned before its task")
		}

		await.Sleep(ctx, time.Minute-ops.DefaultConnectTimeout)
		if _, exists, _ := w.Operator.Exists(ctx, "/late"); exists || !slow.Done() {
			w.Failf("Supervise has not closed its session after the task")
		}
		if n := slow.count(""); n > 0 {
			w.Failf("an ordinary shutdown has logged %d messages", n)
		}
	})
}
