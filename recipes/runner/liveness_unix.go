//go:build unix

package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// livenessChecks is the state of a run's health checks.
type livenessChecks struct {
	results  <-chan probe.Result // nil unless the job is being checked
	cancel   context.CancelFunc
	schedule *probe.Schedule

	cancelStartLimit context.CancelFunc // nil unless the start limit applies

	judge       probe.Liveness
	lastFailure error     // for the message about the start limit
	resumeAt    time.Time // the results of checks that began earlier are ignored
	isStopping  bool      // the job has received a signal that can only mean a shutdown
	wasPaused   bool      // SuspendStop has paused the job since the last result
	unhealthy   error     // why the job is being terminated, or nil
}

// startChecks begins to check the job, if it has a health check. env is the check's environment. stop returns when
// the last check is over.
func (r *run) startChecks(ctx context.Context, env []string) (stop func()) {
	if r.Liveness == nil || r.Liveness.Check == nil || r.lease == nil {
		return func() {}
	}

	var conn *ops.Conn
	if r.session != nil {
		conn = r.session.Conn()
	}

	l := *r.Liveness
	ctx, cancel := context.WithCancel(ctx)
	results := make(chan probe.Result)
	schedule := probe.NewSchedule(l.Every)
	r.checks.results = results
	r.checks.cancel = cancel
	r.checks.schedule = schedule

	var wg sync.WaitGroup
	wg.Go(func() { l.repeat(ctx, schedule, env, conn, results) })

	if l.AwaitStandby != nil {
		starting, cancel := context.WithCancel(ctx)
		r.checks.cancelStartLimit = cancel
		wg.Go(func() { l.watchStartLimit(starting, results) })
	}

	return func() {
		cancel()
		wg.Wait()
	}
}

// repeat runs the check and sends its results until ctx is done. conn is the job's session, or nil.
func (l Liveness) repeat(ctx context.Context, schedule *probe.Schedule, env []string, conn *ops.Conn, results chan<- probe.Result) {
	check := func(ctx context.Context) error { return l.Check(ctx, env) }
	schedule.Run(ctx, check, func(result probe.Result) {
		select {
		case results <- result:
		case <-ctx.Done():
			return
		}

		countsAsFailure := result.Err != nil && !result.IsExtra
		if countsAsFailure && conn != nil {
			awaitEnsemble(ctx, conn)
		}
	})
}

// startLimitRetry is how soon an exceeded start limit is reported again. The job may have been paused, or its check
// may have been unable to run.
const startLimitRetry = time.Second

// watchStartLimit sends [probe.ErrStartTooLong] whenever the start limit is exceeded and a standby is waiting, until
// ctx is done. It does not depend on the checks, because a hanging check with a long interval has no result in time.
func (l Liveness) watchStartLimit(ctx context.Context, results chan<- probe.Result) {
	for pause := l.StartLimit; await.Sleep(ctx, pause); pause = startLimitRetry {
		if l.AwaitStandby(ctx) != nil {
			return
		}

		select {
		case results <- probe.Result{Err: probe.ErrStartTooLong}:
		case <-ctx.Done():
		}
	}
}

// endStartLimit lets the job take as long as it needs to pass a check.
func (c *livenessChecks) endStartLimit() {
	if c.cancelStartLimit != nil {
		c.cancelStartLimit()
		c.cancelStartLimit = nil
	}
}

// awaitEnsemble waits until the ensemble answers. The job or its check may need ZooKeeper, so an outage that the
// lease survives must not add up to several failed checks. A longer outage ends the job, and with it the wait.
//
// The request is a sync, because a follower that has lost its leader still answers reads for a while.
func awaitEnsemble(ctx context.Context, c *ops.Conn) {
	_ = ops.Retry(ctx, ops.Unanswered, func() error { return c.Sync(ctx, "/") }) // any reply will do
}

// excuseChecks adapts the checks to a termination signal that the job has received.
//
// nginx shuts down gracefully on SIGQUIT, but a JVM only prints its threads, and must still be checked afterwards.
// Only a later pass tells the two apart, so the job counts as starting again.
func (r *run) excuseChecks(s syscall.Signal) {
	if r.checks.results == nil {
		return
	}
	if !isKeySignal(s) {
		r.checks.isStopping = true
		return
	}

	r.checks.endStartLimit()
	r.checks.judge = probe.Liveness{}
	r.checks.resumeAt = time.Now().Add(r.Grace)
	r.checks.schedule.RestartAt(r.checks.resumeAt)
}

// maintainChecks adapts the checks to the state of the job. It ends them once the job is stopping, because a service
// fails its check while it shuts down.
func (r *run) maintainChecks() {
	if r.checks.results == nil {
		return
	}

	if r.isPaused() {
		r.checks.wasPaused = true
	}

	wasSignalled := r.wasInterrupted || r.keyboardSignal != 0
	isTerminating := r.checks.isStopping || r.outcome.Lost || r.watchdogKilled || r.checks.unhealthy != nil
	hasExited := r.mainExited && (r.Survivors != SurvivorsWait || wasSignalled)
	if isTerminating || hasExited {
		r.checks.cancel()
		r.checks.results = nil
	}
}

// handleCheck acts on the result of a check.
func (r *run) handleCheck(ctx context.Context, result probe.Result) {
	if errors.Is(result.Err, probe.ErrStartTooLong) {
		r.handleStartLimit(ctx)
		return
	}

	// The first result after a pause may come from a check that began during the pause.
	isExcused := r.checks.wasPaused && result.Err != nil
	r.checks.wasPaused = false
	if isExcused || r.isPaused() || ctx.Err() != nil || result.Began.Before(r.checks.resumeAt) {
		return
	}

	r.checks.lastFailure = result.Err
	if result.Err == nil {
		r.checks.endStartLimit()
	}
	if result.IsExtra {
		return
	}

	name := r.checkedName()
	switch r.checks.judge.Record(result.Err) {
	case probe.Started:
		r.reportStartup(nil)
	case probe.StartedLate:
		r.message("%s now passes its health check", name)
		r.reportStartup(nil)
	case probe.SlowToStart:
		r.warn("%s has not passed its health check yet, and keeps running: %s", name, probe.Describe(result.Err))
		r.reportStartup(fmt.Errorf("no health check has passed: %w", result.Err))
	case probe.Unchecked:
		r.warn("%s is not being checked, and keeps running: %v", name, result.Err)
	case probe.Unhealthy:
		r.stopUnhealthy(probe.ErrUnhealthy, fmt.Sprintf("%d health checks in a row failed", probe.FailureLimit), result.Err)
	}
}

// handleStartLimit terminates a job that has exceeded its start limit, unless the checks say nothing about the job.
func (r *run) handleStartLimit(ctx context.Context) {
	isUnchecked := r.isPaused() || errors.Is(r.checks.lastFailure, probe.ErrNotRun)
	if r.checks.cancelStartLimit == nil || isUnchecked || ctx.Err() != nil {
		return
	}

	verdict := fmt.Sprintf("no health check has passed within %v, and a standby is waiting", r.Liveness.StartLimit)
	r.stopUnhealthy(probe.ErrStartTooLong, verdict, cmp.Or(r.checks.lastFailure, errFirstCheckHangs))
}

var errFirstCheckHangs = errors.New("the first check is still running")

// stopUnhealthy terminates the job, and makes Run return an error that matches kind. Only the warning includes the
// stderr of the failed check.
func (r *run) stopUnhealthy(kind error, verdict string, failure error) {
	r.checks.unhealthy = errtext.New(kind, "%s: %v", verdict, failure)
	r.sendRequest(watchdog.Request{Kind: watchdog.Terminate})

	r.warn("%s: %s; stopping %s", verdict, probe.Describe(failure), r.checkedName())
	r.notify(EventLost, r.checks.unhealthy)
}

func (r *run) checkedName() string { return cmp.Or(r.Liveness.Name, "the command") }

func (r *run) reportStartup(err error) {
	if r.Liveness.OnStartup != nil {
		r.Liveness.OnStartup(err)
	}
}
