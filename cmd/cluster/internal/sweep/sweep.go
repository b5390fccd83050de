// Package sweep implements 'cluster run --sweep'. It runs a command once to record its requests, and then once
// for each request and fault, every time on a fresh ensemble behind a proxy.
package sweep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// Sweep describes a command and the faults to inject into its requests.
type Sweep struct {
	Rules   []*fault.Rule // rules without a frequency such as "once"; each must match a request
	Default bool          // also use the default rules, which need not all match
	Timeout time.Duration // time limit of each run; 0 derives it from the duration of the run without faults
	Ports   []int         // the proxy's port for each server; nil picks free ports

	// StartEnsemble starts a fresh ensemble and returns a function that removes it.
	StartEnsemble func(context.Context) (servers []string, remove func() error, err error)
	// RunCommand runs the command and returns its exit code. If ctx is cancelled, it terminates the command and
	// returns the cause.
	RunCommand func(ctx context.Context, direct, proxied []string, output io.Writer) (code int, err error)
	// ReproCommand returns a shell command that runs the command with one fault rule.
	ReproCommand func(rule string) string
}

// baselineTimeout is the default time limit of the run without faults.
const baselineTimeout = 5 * time.Minute

// BaselineError means that the command fails even without faults.
type BaselineError struct{ Outcome }

func (e *BaselineError) Error() string {
	return fmt.Sprintf("the command must succeed without faults, but it %s", e.describe())
}

// Unwrap returns failure.ErrInput, which maps to an exit code other than 1. Scripts can therefore distinguish
// a command that is broken from one that fails only under a fault.
func (e *BaselineError) Unwrap() error { return failure.ErrInput }

// Plan runs the command without faults (the baseline), and plans a run for each request that a rule matches.
func (s *Sweep) Plan(ctx context.Context) (*Plan, error) {
	requests, err := newRecorder(s.Rules, s.Default)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	baseline, err := s.runOnce(ctx, fault.NewInjector(nil, 0), requests.observe, cmp.Or(s.Timeout, baselineTimeout))
	if err != nil {
		return nil, err
	}
	if baseline.failed() {
		return nil, &BaselineError{baseline}
	}
	trials, err := requests.planRuns()
	if err != nil {
		return nil, err
	}
	return &Plan{
		Requests: requests.targetedRequests, Estimate: time.Since(began) * time.Duration(len(trials)),
		Timeout: cmp.Or(s.Timeout, requests.timeLimit(baseline.elapsed)), runs: trials,
	}, nil
}

// Run executes a plan and calls progress after each run. It reruns each failure once to see whether it is
// reproducible. If Run returns an error, the report holds the results so far.
func (s *Sweep) Run(ctx context.Context, plan *Plan, progress func(*Report)) (*Report, error) {
	report := &Report{Planned: plan.Runs(), Runs: []*Run{}}
	for _, t := range plan.runs {
		run, err := s.runWithFault(ctx, t, plan.Timeout)
		if err != nil {
			return report, err
		}
		report.add(run)
		progress(report)
		if run.Result != Failed {
			continue
		}
		rerun, err := s.runWithFault(ctx, t, plan.Timeout)
		if err != nil {
			return report, err
		}
		run.Repeated = new(rerun.Result == Failed)
	}
	return report, nil
}

// runWithFault executes one planned run and classifies its result.
func (s *Sweep) runWithFault(ctx context.Context, t plannedRun, timeout time.Duration) (*Run, error) {
	faults := fault.NewInjector([]*fault.Rule{t.rule}, 0)
	outcome, err := s.runOnce(ctx, faults, func(traffic.Event) {}, timeout)
	if err != nil {
		return nil, err
	}
	result, request := Missed, t.request
	for _, f := range faults.Report().Recent {
		// If the command sends fewer requests than in the baseline, the fault can hit the final closeSession
		// instead of the intended request. Such a run counts as missed rather than passed.
		hit := faultTarget{f.Op, f.Path}
		if outcome.failed() {
			result, request = Failed, hit
		} else if !hit.isSkipped(t.rule) {
			result, request = Passed, hit
		}
	}
	run := &Run{Result: result, Fault: t.rule.Text, Op: traffic.OpName(request.op), Path: request.path}
	if outcome.failed() {
		run.Outcome, run.Reproduce = outcome, s.ReproCommand(t.rule.Text)
	}
	return run, nil
}
