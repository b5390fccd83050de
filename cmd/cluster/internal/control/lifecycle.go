package control

import (
	"context"
	"fmt"
)

const chrootNote = "note: the connection string ends in a chroot; if the client does not support that, set the option chroot to false"

// beginTest marks the start of a test in a scope, which may serve many tests in turn.
func (d *controller) beginTest(ctx context.Context, r *request) (fields, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	s, err := d.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}
	if r.Restore && s.baseline == nil {
		before, err := s.ensemble.readBaseline(ctx)
		if err != nil {
			return nil, err
		}
		s.baseline = before
		s.proxy.TrackWrites()
	}
	s.proxy.BeginTest()
	s.repaired = nil
	if s.ensemble.faultOwner != s { // otherwise shared setup code injected faults that affect this test
		s.history = nil
	}
	return fields{}, nil
}

// finishTest checks the rules and then undoes all faults, so that teardown code cannot hang on an outage.
// Znodes and sessions are kept.
func (d *controller) finishTest(ctx context.Context, r *request) (fields, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	s, err := d.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}
	verdict := s.verdict()
	if s.proxy.SuspectsChroot() {
		verdict["report"] = fmt.Sprint(verdict["report"], "\n", chrootNote)
	}
	s.proxy.CancelRules()
	if err := s.repairServers(ctx); err != nil {
		return nil, fmt.Errorf("cannot repair the servers after the test: %w", err)
	}
	return verdict, nil
}
