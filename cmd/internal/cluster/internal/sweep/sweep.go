// Package sweep implements 'cluster run --sweep'. It runs a command once to record its requests, and then once
// for each request and fault, every time on a fresh ensemble behind a proxy.
package sweep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/proxy/fault"
)

// Sweep describes a command and the faults to inject into its requests.
type Sweep struct {
	Rules   []*fault.Rule // rules without a frequency such as "once"; each must match a request
	Default bool          // also use the default rules, which need not all match
	All     bool          // also use every kind of fault
	Jobs    int           // number of concurrent runs; 0 means 1
	Timeout time.Duration // time limit of each run; 0 derives it from the duration of the run without faults
	Ports   []int         // the proxy's port for each server; nil picks free ports
	Env     []string      // the command's environment
	Stderr  io.Writer     // if not nil, receives the output of a run without faults that cannot be swept

	// StartEnsemble starts a fresh ensemble and returns a function that removes it.
	StartEnsemble func(context.Context) (servers []string, remove func() error, err error)
	// RunCommand runs the command and returns its exit code. If ctx is cancelled, it terminates the command and
	// returns the cause.
	RunCommand func(ctx context.Context, env, direct, proxied []string, output io.Writer) (code int, err error)
	// ReproCommand returns a shell command that runs the command with one fault rule. Calls never overlap.
	ReproCommand func(rule string, usesFixtures bool) string
}

// baselineTimeout is the default time limit of the run without faults.
const baselineTimeout = 5 * time.Minute

// BaselineError means that the command fails even without faults.
type BaselineError struct{ Outcome }

func (e *BaselineError) Error() string {
	text := "the command must succeed without faults, but it " + e.describe()
	if e.NeverConnected {
		text += "; it never connected to the proxy"
	}
	return text
}

// Unwrap returns failure.ErrInput, which maps to an exit code other than 1. Scripts can therefore distinguish
// a command that is broken from one that fails only under a fault.
func (e *BaselineError) Unwrap() error { return failure.ErrInput }

// Plan runs the command without faults (the baseline), and plans a run for each request that a rule matches.
func (s *Sweep) Plan(ctx context.Context) (*Plan, error) {
	selections, err := s.selections()
	if err != nil {
		return nil, err
	}

	baseline, began := newRecorder(selections), time.Now()
	outcome, err := s.runOnce(ctx, baseline, cmp.Or(s.Timeout, baselineTimeout))
	if s.Stderr != nil && (err != nil || outcome.failed() || outcome.NeverConnected) {
		fmt.Fprint(s.Stderr, strings.Join(outcome.quotedOutput(), ""))
	}
	if err != nil {
		return nil, err
	}
	if outcome.failed() {
		return nil, &BaselineError{outcome}
	}

	plan, err := s.newPlan(baseline, outcome.elapsed)
	if err != nil {
		return nil, err
	}
	plan.runTime, plan.UsesFixtures = time.Since(began), outcome.usedFixtures
	if tests := outcome.unsweptTests; len(tests) > 0 {
		plan.Warnings = append(plan.Warnings, "the sweep cannot inject faults into tests that do not use Ensemble.Proxy: "+strings.Join(tests, ", "))
	}
	return plan, nil
}
