//go:build unix

package runner

import (
	"cmp"
	"context"
	"fmt"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// livenessChecks is the state of a run's health checks.
type livenessChecks struct {
	results <-chan error // nil unless the job is being checked
	cancel  context.CancelFunc

	judge     probe.Liveness
	wasPaused bool  // SuspendStop has paused the job since the last result
	unhealthy error // why the job is being terminated, or nil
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

	ctx, cancel := context.WithCancel(ctx)
	results := make(chan error)
	r.checks.results = results
	r.checks.cancel = cancel

	done := make(chan struct{})
	go func(l Liveness) { // exits when ctx is done
		defer close(done)
		l.repeat(ctx, env, conn, results)
	}(*r.Liveness)

	return func() {
		cancel()
		<-done
	}
}

// repeat runs the check and sends its results until ctx is done. conn is the job's session, or nil.
func (l Liveness) repeat(ctx context.Context, env []string, conn *ops.Conn, results chan<- error) {
	// The jitter spreads the checks of keys that started together.
	every := probe.Interval(l.Every)
	await.Sleep(ctx, await.Jitter(every))

	check := func(ctx context.Context) error { return l.Check(ctx, env) }
	probe.Repeat(ctx, check, every, func(result error) {
		select {
		case results <- result:
		case <-ctx.Done():
			return
		}

		if result != nil && conn != nil {
			awaitEnsemble(ctx, conn)
		}
	})
}

// awaitEnsemble waits until the ensemble answers. The job or its check may need ZooKeeper, so an outage that the
// lease survives must not add up to several failed checks. A longer outage ends the job, and with it the wait.
//
// The request is a sync, because a follower that has lost its leader still answers reads for a while.
func awaitEnsemble(ctx context.Context, c *ops.Conn) {
	_ = ops.Retry(ctx, ops.Unanswered, func() error { return c.Sync(ctx, "/") }) // any reply will do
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

	isSignalled := r.wasInterrupted || r.keyboardSignal != 0
	isTerminating := r.outcome.Lost || r.watchdogKilled || r.checks.unhealthy != nil
	hasExited := r.mainExited && r.Survivors != SurvivorsWait
	if isSignalled || isTerminating || hasExited {
		r.checks.cancel()
		r.checks.results = nil
	}
}

// handleCheck acts on the result of a check.
func (r *run) handleCheck(ctx context.Context, result error) {
	// The first result after a pause may come from a check that began during the pause.
	isExcused := r.checks.wasPaused && result != nil
	r.checks.wasPaused = false
	if isExcused || r.isPaused() || ctx.Err() != nil {
		return
	}

	name := cmp.Or(r.Liveness.Name, "the command")
	switch r.checks.judge.Record(result) {
	case probe.Started:
		r.reportStartup(nil)
	case probe.StartedLate:
		r.message("%s now passes its health check", name)
		r.reportStartup(nil)
	case probe.SlowToStart:
		r.warn("%s has not passed its health check yet, and keeps running: %v", name, result)
		r.reportStartup(fmt.Errorf("no health check has passed: %w", result))
	case probe.Unchecked:
		r.warn("%s is not being checked, and keeps running: %v", name, result)
	case probe.Unhealthy:
		r.checks.unhealthy = errtext.New(probe.ErrUnhealthy, "%d health checks in a row failed: %v", probe.FailureLimit, result)
		r.sendRequest(watchdog.Request{Kind: watchdog.Terminate})
		r.warn("%v; stopping %s", r.checks.unhealthy, name)
		r.notify(EventLost, r.checks.unhealthy)
	}
}

func (r *run) reportStartup(err error) {
	if r.Liveness.OnStartup != nil {
		r.Liveness.OnStartup(err)
	}
}
