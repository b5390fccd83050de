package lease

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// simulated is a session on simulated time, with the real ledger and the worst servers that the
// ledger allows for: the leader learns of a request a whole report later, unless an outage loses it.
type simulated struct {
	ledger leasetime.ExpiryTracker
	began  time.Time
	report time.Duration
	delay  time.Duration // limit for each way of a request

	mu       sync.Mutex
	random   *rand.Rand
	from, to time.Duration   // of the last outage
	answers  bool            // during it the server answers pings, as one without a quorum does
	touches  []time.Duration // arrivals of requests at the server, except those that an outage has lost
	writes   int
}

func simulate(t *testing.T, seed uint64, b leasetime.Budget) *simulated {
	s := &simulated{began: time.Now(), report: b.ReportDelay(), random: rand.New(rand.NewPCG(seed, 0))}
	s.delay = s.upTo(b.HeartbeatInterval() / 20)
	s.ledger.RecordConnect(0, b.Timeout)
	s.ledger.SetObservers(b.Observers)
	go func() { // ends with the test
		for await.Sleep(t.Context(), b.HeartbeatInterval()) {
			go s.request(t.Context(), false)
		}
	}()
	return s
}

func (s *simulated) now() time.Duration { return time.Since(s.began) }

func (s *simulated) upTo(d time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Duration(s.random.Int64N(int64(d) + 1))
}

// fail starts an outage. It returns the earliest time at which the leader expires the session in it.
func (s *simulated) fail(length time.Duration, answers bool) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.from, s.to = s.now(), s.now()+length
	s.answers = answers
	s.touches = slices.DeleteFunc(s.touches, func(at time.Duration) bool { return at+s.report > s.from })
	return slices.Max(append(s.touches, 0)) + s.SessionTimeout()
}

// outage returns the rest of the outage, as a write or a ping meets it.
func (s *simulated) outage(write bool) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.answers && !write {
		return 0
	}
	return s.to - s.now()
}

func (s *simulated) request(ctx context.Context, write bool) error {
	sent := s.now()
	await.Sleep(ctx, s.upTo(s.delay))
	s.mu.Lock()
	if s.now() >= s.to {
		s.touches = append(s.touches, s.now())
	}
	s.mu.Unlock()
	await.Sleep(ctx, s.upTo(s.delay))
	if rest := s.outage(write); rest > 0 || ctx.Err() != nil {
		await.Sleep(ctx, rest)
		return ops.ErrOutcomeUnknown
	}
	if write {
		s.ledger.RecordQuorumAck(sent)
	} else {
		s.ledger.RecordReply(sent)
	}
	return nil
}

func (s *simulated) Confirm(ctx context.Context, _ ...string) error {
	s.mu.Lock()
	s.writes++
	s.mu.Unlock()
	return s.request(ctx, true)
}

func (s *simulated) SessionTimeout() time.Duration { return s.ledger.Budget().Timeout }
func (s *simulated) SuspectAfter() time.Duration   { return s.ledger.Budget().SuspectAfter() }
func (s *simulated) Elapsed() time.Duration        { return s.now() - s.ledger.EarliestTimeoutStart() }
func (s *simulated) Steady() bool                  { return s.ledger.HasFullMargin(s.now()) }
func (s *simulated) ConfirmIn() time.Duration      { return s.ledger.NextHeartbeatAt(s.now()) - s.now() }
func (*simulated) Connected() bool                 { return true }
func (*simulated) Changed() <-chan struct{}        { return nil }
func (*simulated) Lost() <-chan struct{}           { return nil }
func (*simulated) Err() error                      { return nil }
func (*simulated) Cut()                            {}

// start returns a lease that is ready, after a wait with or without the lease, and maybe an outage.
func (s *simulated) start(t *testing.T, seed uint64) *Lease {
	timeout := s.SessionTimeout()
	time.Sleep(s.upTo(2 * timeout))
	outage := seed%3 == 0
	if outage {
		s.fail(s.upTo(timeout), false)
		time.Sleep(s.upTo(timeout))
	}
	l := startLease(s, 0, []string{"/lock"})
	t.Cleanup(l.Stop)
	if seed%3 == 1 {
		time.Sleep(s.upTo(2 * timeout))
	}
	for outage && s.outage(true) > 0 && s.Steady() { // a client cannot know of it yet
		time.Sleep(timeout / 100)
	}
	asked := s.now()
	if err := l.Ready(t.Context()); err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	if took := s.now() - asked; !outage && took > 2*s.delay {
		t.Errorf("seed %d: Ready took %v on healthy servers, more than one write", seed, took)
	}
	return l
}

// eachSeed calls f with a lease at the moment when its command starts. LEASE_ROUNDS multiplies the seeds.
func eachSeed(t *testing.T, b leasetime.Budget, seeds uint64, f func(seed uint64, s *simulated, l *Lease)) {
	testkind.Embedded(t, "it needs no server")
	for seed := range seeds * uint64(clustertest.EnvInt(t, "LEASE_ROUNDS", 1)) {
		synctest.Test(t, func(t *testing.T) {
			s := simulate(t, seed, b)
			f(seed, s, s.start(t, seed))
		})
	}
}

var budgets = []leasetime.Budget{
	{Timeout: 4 * time.Second}, {Timeout: 15 * time.Second}, {Timeout: 15 * time.Second, Observers: true},
	{Timeout: leasetime.DefaultTimeout}, {Timeout: leasetime.DefaultTimeout, Observers: true}, {Timeout: 2 * time.Minute},
}

func TestHealthyServersNeverEndALease(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, b := range budgets {
		eachSeed(t, b, 12, func(seed uint64, _ *simulated, l *Lease) {
			time.Sleep(2 * b.Timeout)
			if l.Err() != nil {
				t.Errorf("%+v, seed %d: %v", b, seed, l.Err())
			}
		})
	}
}

func TestDefaultsSurviveAStallAndAChangeOfServer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	b := leasetime.Budget{Timeout: leasetime.DefaultTimeout}
	eachSeed(t, b, 90, func(seed uint64, s *simulated, l *Lease) {
		time.Sleep(s.upTo(s.upTo(b.Timeout)))
		s.fail(leasetime.MaxStall+leasetime.FailoverTime-4*s.delay, false) // the change includes the requests around it
		time.Sleep(2 * b.Timeout)
		if l.Err() != nil || l.Grace() != DefaultGrace {
			t.Errorf("seed %d: %v, with a grace of %v", seed, l.Err(), l.Grace())
		}
	})
}

func TestLeaseEndsBeforeItsSessionCanExpire(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, b := range budgets {
		eachSeed(t, b, 12, func(seed uint64, s *simulated, l *Lease) {
			time.Sleep(s.upTo(s.upTo(2 * b.Timeout)))
			expiry := s.fail(time.Hour, seed%2 == 0)
			time.Sleep(expiry - s.now() - time.Second - l.Grace())
			synctest.Wait()
			if !errors.Is(l.Err(), ErrSilent) {
				t.Errorf("%+v, seed %d: the lease is not lost in time: %v", b, seed, l.Err())
			}
			if end := l.Deadline().Sub(s.began); end > expiry-time.Second {
				t.Errorf("%+v, seed %d: the lease ends at %v, the session may expire at %v", b, seed, end, expiry)
			}
		})
	}
}

func TestLeasesOfASessionShareOneHeartbeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := leasetime.Budget{Timeout: leasetime.DefaultTimeout}
		s := simulate(t, 1, b)
		var all []*Lease
		for range 50 {
			all = append(all, startLease(s, 0, []string{"/lock"}))
		}
		time.Sleep(100 * b.HeartbeatInterval())
		for _, l := range all {
			l.Stop()
		}
		time.Sleep(100 * b.HeartbeatInterval())
		if s.writes < 80 || s.writes > 110 {
			t.Errorf("%d writes in the time of 100 heartbeats", s.writes)
		}
	})
}

// expiring is a session whose heartbeat learns of the expiry before the clock of its lease does.
type expiring struct {
	*simulated
	lost chan struct{}
}

func (expiring) Steady() bool                             { return false }
func (expiring) Confirm(context.Context, ...string) error { return ops.ErrSessionExpired }
func (expiring) Err() error                               { return ops.ErrSessionExpired }
func (e expiring) Lost() <-chan struct{}                  { return e.lost }

// A waiter queues again only if the error says that its session has expired.
func TestReadyReportsAnExpiryThatTheHeartbeatFinds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := expiring{simulate(t, 1, leasetime.Budget{Timeout: 4 * time.Second}), make(chan struct{})}
		l := startLease(s, 0, []string{"/lock"})
		defer l.Stop()
		ready := make(chan error, 1)
		go func() { ready <- l.Ready(t.Context()) }()
		<-l.heartbeat.done
		synctest.Wait()
		close(s.lost)
		if err := <-ready; !errors.Is(err, ops.ErrSessionExpired) {
			t.Errorf("Ready: %v", err)
		}
	})
}

// steadyLater is a session that becomes steady between two heartbeats, as when it learns that there are no observers.
type steadyLater struct {
	*simulated
	from time.Duration
}

func (s steadyLater) Steady() bool { return s.now() >= s.from && s.simulated.Steady() }

func TestSilenceDoesNotEndALeaseThatWasSteadyUnseenByItsFirstReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := simulate(t, 1, leasetime.Budget{Timeout: leasetime.DefaultTimeout})
		s.fail(s.SessionTimeout(), false)
		l := startLease(steadyLater{s, time.Second}, 0, []string{"/lock"})
		defer l.Stop()
		if err := l.Ready(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// justExpired is a session of which a request has learnt that it has expired, before the clock of its lease has.
type justExpired struct{ expiring }

func (justExpired) Steady() bool { return true }

func TestLeaseOfAnExpiredSessionIsNeverReady(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := justExpired{expiring{simulate(t, 1, leasetime.Budget{Timeout: leasetime.DefaultTimeout}), make(chan struct{})}}
		l := startLease(s, 0, []string{"/lock"})
		defer l.Stop()
		ready := make(chan error, 1)
		go func() { ready <- l.Ready(t.Context()) }()
		synctest.Wait()
		close(s.lost)
		if err := <-ready; !errors.Is(err, ops.ErrSessionExpired) {
			t.Errorf("Ready: %v", err)
		}
	})
}
