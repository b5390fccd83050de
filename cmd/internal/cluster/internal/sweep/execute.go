package sweep

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// maxAttempts is how often a run is tried before it counts as missed.
const maxAttempts = 3

// Progress is the state of a running sweep.
type Progress struct {
	Planned, Finished, Failed int
	TimeLeft                  time.Duration
	Failure                   *Run // the run that has just failed, or nil
}

// Run executes a plan. It reruns each failure once to see whether it is reproducible. It calls progress, never
// concurrently, after each failure and each finished run. If Run returns an error, the report holds the results
// so far.
func (s *Sweep) Run(ctx context.Context, plan *Plan, progress func(Progress)) (*Report, error) {
	report, err := s.runAll(ctx, plan, progress)
	if err != nil || report.Passed > 0 || report.hasFailure() {
		return report, err
	}

	// No fault hit its intended request, which happens if the command uses different paths in every run. Repeat the
	// sweep, and inject each fault into the Nth matching request instead.
	for i := range plan.runs {
		plan.runs[i].selectByPosition()
	}
	byPosition, err := s.runAll(ctx, plan, progress)
	if byPosition.hasFailure() {
		byPosition.UntestedWrites = report.UntestedWrites
		return byPosition, err
	}

	report.PassedByPosition = byPosition.Passed
	return report, err
}

func (s *Sweep) runAll(ctx context.Context, plan *Plan, progress func(Progress)) (*Report, error) {
	var (
		mu       sync.Mutex
		failed   int
		finished = make(map[int]time.Duration)
		runs     = make([]*Run, len(plan.runs))
	)

	update := func(failure *Run, change func()) {
		mu.Lock()
		defer mu.Unlock()
		change()
		progress(Progress{len(runs), len(finished), failed, plan.timeLeft(finished), failure})
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(plan.jobs)
	for i, planned := range plan.runs {
		group.Go(func() (err error) {
			began := time.Now()
			if runs[i], err = s.runUntilHit(ctx, &planned); err != nil {
				return err
			}
			if runs[i].failed() {
				update(runs[i], func() {
					failed++
					runs[i].Reproduce = s.ReproCommand(runs[i].Fault, runs[i].usedFixtures)
				})
			}

			// Repeat a failed run to find out whether the failure is reproducible.
			if runs[i].Result == Failed {
				rerun, _, err := s.runWithFault(ctx, &planned)
				if err != nil {
					return err
				}
				runs[i].Repeated = new(rerun.Result == Failed)
			}

			update(nil, func() { finished[i] = time.Since(began) })
			return nil
		})
	}

	err := group.Wait()
	return newReport(runs), err
}

// runUntilHit repeats a run until the fault hits the intended request or the command fails, at most maxAttempts
// times. It may change the planned rule.
func (s *Sweep) runUntilHit(ctx context.Context, planned *plannedRun) (*Run, error) {
	for attempt := 1; ; attempt++ {
		run, recorded, err := s.runWithFault(ctx, planned)
		if err != nil || run.Result != Missed || run.failed() || attempt == maxAttempts || planned.byPosition {
			return run, err
		}
		planned.widen(recorded)
	}
}

// runWithFault runs the command once and classifies the result.
func (s *Sweep) runWithFault(ctx context.Context, planned *plannedRun) (*Run, *recorder, error) {
	recorded := newRecorder(nil)
	outcome, err := s.runOnce(ctx, recorded, planned.timeout, planned.rule)
	if err != nil {
		return nil, nil, err
	}

	run := &Run{Result: Missed, Injection: planned.injection(planned.step)}
	hit := recorded.faulted
	if planned.is(hit) {
		run.Result = Passed
	} else if planned.request.Writes() {
		run.untested = new(run.Injection)
	}

	if outcome.failed() || outcome.NeverConnected {
		run.Outcome, run.Trace = outcome, recorded.traceTail()
		if hit != nil { // a failure is worth reporting even if the fault hit another request
			run.Result = Failed
		}
	}
	if run.Result != Missed {
		run.Injection = planned.injection(planned.rule.Match(hit))
	}
	return run, recorded, nil
}

func (r *plannedRun) injection(step *traffic.Step) Injection {
	return Injection{Fault: r.rule.Text, Op: traffic.OpName(step.Op), Path: step.Path}
}
