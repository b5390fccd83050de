package lease

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
)

// simulatedSession is a fake session that runs on synctest's clock and uses the real ExpiryTracker. It models the
// earliest possible expiry: the follower reports the client's heartbeats to the leader as late as possible, and an
// outage discards all unreported heartbeats.
type simulatedSession struct {
	tracker leasetime.ExpiryTracker
	began   time.Time
	report  time.Duration
	delay   time.Duration // maximum one-way network latency

	mu             sync.Mutex
	random         *rand.Rand
	from, to       time.Duration   // start and end of the most recent outage
	repliesToPings bool            // whether the server replies to pings during the outage, as a server without a quorum does
	touches        []time.Duration // times at which requests reached the server, except those that an outage discarded
	writes         int
}

func newSimulatedSession(t *testing.T, seed uint64, b leasetime.Budget) *simulatedSession {
	s := &simulatedSession{began: time.Now(), report: b.ReportDelay(), random: rand.New(rand.NewPCG(seed, 0))}
	s.delay = s.upTo(b.HeartbeatInterval() / 20)
	s.tracker.RecordConnect(0, b.Timeout)
	s.tracker.SetObservers(b.Observers)
	go func() { // sends pings until the test finishes
		for await.Sleep(t.Context(), b.HeartbeatInterval()) {
			go s.request(t.Context(), false)
		}
	}()
	return s
}

func (s *simulatedSession) now() time.Duration { return time.Since(s.began) }

func (s *simulatedSession) upTo(d time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Duration(s.random.Int64N(int64(d) + 1))
}

// startOutage starts an outage and returns the earliest time at which the leader could expire the session.
func (s *simulatedSession) startOutage(length time.Duration, repliesToPings bool) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.from, s.to = s.now(), s.now()+length
	s.repliesToPings = repliesToPings
	s.touches = slices.DeleteFunc(s.touches, func(at time.Duration) bool { return at+s.report > s.from })
	return slices.Max(append(s.touches, 0)) + s.SessionTimeout()
}

// remainingOutage returns the time until the simulated server resumes answering requests. The argument selects the
// request type: true for writes, false for pings.
func (s *simulatedSession) remainingOutage(write bool) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.repliesToPings && !write {
		return 0
	}
	return s.to - s.now()
}

func (s *simulatedSession) request(ctx context.Context, write bool) error {
	sent := s.now()
	await.Sleep(ctx, s.upTo(s.delay))

	s.mu.Lock()
	if s.now() >= s.to {
		s.touches = append(s.touches, s.now())
	}
	s.mu.Unlock()

	await.Sleep(ctx, s.upTo(s.delay))
	if rest := s.remainingOutage(write); rest > 0 || ctx.Err() != nil {
		await.Sleep(ctx, rest)
		return ops.ErrOutcomeUnknown
	}

	if write {
		s.tracker.RecordQuorumAck(sent)
	} else {
		s.tracker.RecordReply(sent)
	}
	return nil
}

func (s *simulatedSession) Confirm(ctx context.Context, _ ...string) error {
	s.mu.Lock()
	s.writes++
	s.mu.Unlock()
	return s.request(ctx, true)
}

func (s *simulatedSession) SessionTimeout() time.Duration { return s.tracker.Budget().Timeout }
func (s *simulatedSession) SuspectAfter() time.Duration   { return s.tracker.Budget().SuspectAfter() }
func (s *simulatedSession) Elapsed() time.Duration        { return s.now() - s.tracker.EarliestTimeoutStart() }
func (s *simulatedSession) Steady() bool                  { return s.tracker.HasFullMargin(s.now()) }
func (s *simulatedSession) ConfirmIn() time.Duration {
	return s.tracker.NextHeartbeatAt(s.now()) - s.now()
}
func (*simulatedSession) Connected() bool          { return true }
func (*simulatedSession) Changed() <-chan struct{} { return nil }
func (*simulatedSession) Lost() <-chan struct{}    { return nil }
func (*simulatedSession) Err() error               { return nil }
func (*simulatedSession) Cut()                     {}

// start creates a lease and waits until the lease is usable. A third of the seeds start a simulated server outage
// first. Another third pause for a random time between creating the lease and waiting for it.
func (s *simulatedSession) start(t *testing.T, seed uint64) *Lease {
	timeout := s.SessionTimeout()
	time.Sleep(s.upTo(2 * timeout))

	outage := seed%3 == 0
	if outage {
		s.startOutage(s.upTo(timeout), false)
		time.Sleep(s.upTo(timeout))
	}

	l := startLease(s, 0, []string{"/lock"})
	t.Cleanup(l.Stop)
	if seed%3 == 1 {
		time.Sleep(s.upTo(2 * timeout))
	}
	for outage && s.remainingOutage(true) > 0 && s.Steady() { // the client has not noticed the outage yet
		time.Sleep(timeout / 100)
	}

	asked := s.now()
	require.NoError(t, l.Ready(t.Context()), "seed %v: Ready", seed)
	if took := s.now() - asked; !outage && took > 2*s.delay {
		t.Errorf("seed %v: Ready took %v of simulated time, want at most one round trip (%v)", seed, took, 2*s.delay)
	}
	return l
}

// forEachSeed calls f once per random seed, with a new lease that is usable. The environment variable LEASE_ROUNDS
// multiplies the number of seeds.
func forEachSeed(t *testing.T, b leasetime.Budget, seeds uint64, f func(seed uint64, s *simulatedSession, l *Lease)) {
	testkind.Embedded(t, "it needs no server")
	for seed := range seeds * uint64(testzk.EnvInt(t, "LEASE_ROUNDS", 1)) {
		synctest.Test(t, func(t *testing.T) {
			s := newSimulatedSession(t, seed, b)
			f(seed, s, s.start(t, seed))
		})
	}
}

var budgets = []leasetime.Budget{
	{Timeout: 4 * time.Second}, {Timeout: 15 * time.Second}, {Timeout: 15 * time.Second, Observers: true},
	{Timeout: leasetime.DefaultTimeout}, {Timeout: leasetime.DefaultTimeout, Observers: true}, {Timeout: 2 * time.Minute},
}

func TestLeaseIsNeverLostOnHealthyServers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, b := range budgets {
		forEachSeed(t, b, 12, func(seed uint64, _ *simulatedSession, l *Lease) {
			time.Sleep(2 * b.Timeout)
			assert.NoError(t, l.Err(), "%+v, seed %v: the lease must stay valid", b, seed)
		})
	}
}

func TestLeaseWithDefaultTimeoutStaysValidDuringServerStallAndFailover(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	b := leasetime.Budget{Timeout: leasetime.DefaultTimeout}
	forEachSeed(t, b, 90, func(seed uint64, s *simulatedSession, l *Lease) {
		time.Sleep(s.upTo(s.upTo(b.Timeout)))
		s.startOutage(leasetime.MaxStall+leasetime.FailoverTime-4*s.delay, false) // the failover time includes the round trips before and after the outage
		time.Sleep(2 * b.Timeout)
		assert.NoError(t, l.Err(), "seed %v: the lease must stay valid", seed)
		assert.Equal(t, DefaultGrace, l.Grace(), "seed %v: grace period", seed)
	})
}

func TestLeaseIsReportedLostBeforeServersCanExpireSession(t *testing.T) {
	t.Parallel()
	for _, b := range budgets {
		forEachSeed(t, b, 12, func(seed uint64, s *simulatedSession, l *Lease) {
			time.Sleep(s.upTo(s.upTo(2 * b.Timeout)))
			expiry := s.startOutage(time.Hour, seed%2 == 0)
			time.Sleep(expiry - s.now() - time.Second - l.Grace())
			synctest.Wait()
			assert.ErrorIs(t, l.Err(), ErrSilent, "%+v, seed %v: the lease must be lost a full grace period before its deadline", b, seed)
			assert.LessOrEqual(t, l.Deadline().Sub(s.began), expiry-time.Second, "%+v, seed %v: the deadline must be at least a second before the session can expire", b, seed)
		})
	}
}

func TestLeasesOfASessionShareOneHeartbeat(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		b := leasetime.Budget{Timeout: leasetime.DefaultTimeout}
		s := newSimulatedSession(t, 1, b)
		var all []*Lease
		for range 50 {
			all = append(all, startLease(s, 0, []string{"/lock"}))
		}

		time.Sleep(100 * b.HeartbeatInterval())
		for _, l := range all {
			l.Stop()
		}
		time.Sleep(100 * b.HeartbeatInterval())

		assert.GreaterOrEqual(t, s.writes, 80, "writes during 100 heartbeat intervals")
		assert.LessOrEqual(t, s.writes, 110, "writes during 100 heartbeat intervals")
	})
}

// expiredSession is a session whose heartbeats fail with ErrSessionExpired before its Lost channel is closed.
type expiredSession struct {
	*simulatedSession
	lost chan struct{}
}

func (expiredSession) Steady() bool                             { return false }
func (expiredSession) Confirm(context.Context, ...string) error { return ops.ErrSessionExpired }
func (expiredSession) Err() error                               { return ops.ErrSessionExpired }
func (e expiredSession) Lost() <-chan struct{}                  { return e.lost }

// Lease.Ready waits until the lease is usable. If the session has expired, Ready must return ErrSessionExpired, because
// only that error makes callers retry on a new session.
func TestWaitingForLeaseFailsIfHeartbeatFindsSessionExpired(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := expiredSession{newSimulatedSession(t, 1, leasetime.Budget{Timeout: 4 * time.Second}), make(chan struct{})}
		l := startLease(s, 0, []string{"/lock"})
		defer l.Stop()

		ready := make(chan error, 1)
		go func() { ready <- l.Ready(t.Context()) }()

		<-l.heartbeat.done
		synctest.Wait()
		close(s.lost)
		assert.ErrorIs(t, <-ready, ops.ErrSessionExpired, "Ready")
	})
}

// lateSteadySession is a simulated session that is considered at risk of expiring until the time in the "from" field.
// Its Steady method returns false until then. A real client is equally cautious until it knows whether the ensemble has
// observers, which delay its heartbeats.
type lateSteadySession struct {
	*simulatedSession
	from time.Duration
}

func (s lateSteadySession) Steady() bool { return s.now() >= s.from && s.simulatedSession.Steady() }

// The lease is created while the servers are unreachable.
func TestLeaseBecomesUsableAfterServerOutageEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulatedSession(t, 1, leasetime.Budget{Timeout: leasetime.DefaultTimeout})
		s.startOutage(s.SessionTimeout(), false)
		l := startLease(lateSteadySession{s, time.Second}, 0, []string{"/lock"})
		defer l.Stop()
		assert.NoError(t, l.Ready(t.Context()), "Ready")
	})
}

// expiredSteadySession is a fake expired session whose Steady method wrongly reports that the session is healthy.
type expiredSteadySession struct{ expiredSession }

func (expiredSteadySession) Steady() bool { return true }

func TestLeaseOnExpiredSessionNeverBecomesUsable(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := expiredSteadySession{expiredSession{newSimulatedSession(t, 1, leasetime.Budget{Timeout: leasetime.DefaultTimeout}), make(chan struct{})}}
		l := startLease(s, 0, []string{"/lock"})
		defer l.Stop()

		ready := make(chan error, 1)
		go func() { ready <- l.Ready(t.Context()) }()
		synctest.Wait()

		close(s.lost)
		assert.ErrorIs(t, <-ready, ops.ErrSessionExpired, "Ready")
	})
}
