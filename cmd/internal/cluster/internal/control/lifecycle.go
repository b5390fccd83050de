package control

import (
	"context"
	"fmt"
)

// chrootNote is appended to a test's report if the traffic suggests that its client cannot handle a chroot.
const chrootNote = "note: the connection string ends in a chroot; if the client does not support that, set the option chroot to false"

// beginTest handles the "begin" request, which marks the start of a test in a scope (a proxy and chroot that
// consecutive tests may share). With the "restore" option, it first takes a snapshot of all znodes, so that
// writes outside the chroot can be reverted when the scope is closed.
func (c *controller) beginTest(ctx context.Context, r *request) (jsonObject, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}

	if r.Restore && s.snapshot == nil {
		before, err := s.ensemble.takeSnapshot(ctx)
		if err != nil {
			return nil, err
		}
		s.snapshot = before
		s.proxy.TrackWrites()
	}

	s.proxy.BeginTest()
	s.statesBeforeRepair = nil
	if s.ensemble.faultOwner != s { // keep the history while server faults from shared setup code are still in effect
		s.faultHistory = nil
	}
	return jsonObject{}, nil
}

// finishTest handles the "finish" request. It reports the fault rules that never fired and then undoes all
// faults, so that the test's teardown code cannot hang on an outage. Znodes and sessions are kept.
func (c *controller) finishTest(ctx context.Context, r *request) (jsonObject, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}

	verdict := s.checkRulesAndReport()
	if s.proxy.ChrootSeemsUnsupported() {
		verdict["report"] = fmt.Sprint(verdict["report"], "\n", chrootNote)
	}

	s.proxy.CancelRules()
	if err := s.repairServers(ctx); err != nil {
		return nil, fmt.Errorf("cannot repair the servers after the test: %w", err)
	}
	return verdict, nil
}
