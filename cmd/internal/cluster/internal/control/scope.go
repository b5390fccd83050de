package control

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// maxHistory is the maximum length of scope.faultHistory. Older entries are dropped.
const maxHistory = 20

// errScopeClosed is the reply to await requests that are still pending when their scope is closed.
var errScopeClosed = &replyError{Code: exit.NotFound, Message: "the scope has ended before the rule has fired"}

// scope isolates a test from other tests that use the same ensemble. It consists of a proxy, an optional
// chroot and the faults that the test injected. Consecutive tests may share a scope.
type scope struct {
	id       int64
	ensemble *ensemble
	chroot   string // empty if there is no chroot
	proxy    *fixture.Proxy
	ruleIDs  []int64 // keys of the scope's fault rules in controller.rules
	// faultHistory lists the requests that injected or undid server and session faults, for the report.
	faultHistory       []string
	snapshot           treeSnapshot              // nil unless writes outside the chroot are to be reverted
	statesBeforeRepair []localcluster.NodeStatus // server states before the last repairServers call; see takeRepaired

	waitCtx     context.Context
	cancelWaits context.CancelCauseFunc
}

func (c *controller) openScope(parent context.Context, r *request) (jsonObject, error) {
	ctx, cancel := context.WithTimeout(parent, operationTimeout)
	defer cancel()

	e, err := c.ensembles.get("ensemble", r.Ensemble)
	if err != nil {
		return nil, err
	}
	seed, err := fault.DefaultSeed(c.Getenv)
	switch {
	case err != nil:
		return nil, usageErrorf("%v", err)
	case e.faultOwner != nil:
		return nil, sharedEnsembleError(fmt.Sprintf("scope %d has disturbed the servers of this ensemble, and is still open", e.faultOwner.id))
	case e.hasSeedData && r.Chroot != nil && *r.Chroot:
		return nil, usageErrorf("a chroot would hide the seed of this ensemble")
	}

	s := &scope{ensemble: e}
	if !e.hasSeedData && (r.Chroot == nil || *r.Chroot) {
		s.chroot = "/test-" + strings.ToLower(rand.Text()[:10])
		if err := s.createChroot(ctx); err != nil {
			return nil, err
		}
	}

	if s.proxy, err = fixture.Start(e.servers, s.chroot, seed); err != nil {
		return nil, err
	}
	s.waitCtx, s.cancelWaits = context.WithCancelCause(parent)
	s.id = c.scopes.add(s)

	connect, direct := strings.Join(s.proxy.Addresses(), ",")+s.chroot, strings.Join(e.servers, ",")+s.chroot
	env := map[string]string{target.EnvDirect: direct}
	for _, name := range c.Variables {
		env[name] = connect
	}
	for _, marker := range target.OverrideMarkers(c.Getenv, target.Ensemble{Servers: connect}) {
		env[marker] = ""
	}
	return jsonObject{"scope": s.id, "connect": connect, "direct": direct, "chroot": s.chroot, "env": env}, nil
}

func (s *scope) createChroot(ctx context.Context) error {
	return s.ensemble.withAdminConn(ctx, func(conn *ops.Conn) error {
		if _, err := conn.Create(ctx, s.chroot, nil, ops.CreateOptions{}); !errors.Is(err, ops.ErrNodeExists) {
			return err
		}
		return nil // an earlier attempt created it
	})
}

func (c *controller) scopesOn(e *ensemble) (all []*scope) {
	for _, s := range c.scopes.items {
		if s.ensemble == e {
			all = append(all, s)
		}
	}
	return all
}

func (s *scope) addToHistory(format string, args ...any) {
	s.faultHistory = append(s.faultHistory[max(0, len(s.faultHistory)+1-maxHistory):], fmt.Sprintf(format, args...))
}

func (c *controller) handleTrace(_ context.Context, r *request) (jsonObject, error) {
	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}
	events, next := s.proxy.Trace(r.After)
	records, err := c.Records(events)
	return jsonObject{"records": records, "next": next}, err
}

func (c *controller) handleVerdict(_ context.Context, r *request) (jsonObject, error) {
	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}
	return s.checkRulesAndReport(), nil
}

// checkRulesAndReport removes the scope's fault rules. It returns a reply that lists the required rules that
// never fired, with a report of the faults and traffic.
func (s *scope) checkRulesAndReport() jsonObject {
	unfired := []string{}
	for _, err := range s.proxy.VerifyFired() {
		unfired = append(unfired, err.Error())
	}
	var report strings.Builder
	for _, line := range s.faultHistory {
		report.WriteString(line + "\n")
	}
	return jsonObject{"unfired": unfired, "report": report.String() + s.proxy.Report()}
}

func (c *controller) closeScope(ctx context.Context, r *request) (jsonObject, error) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()

	s, err := c.scopes.get("scope", r.Scope)
	if err != nil {
		return nil, err
	}

	verdict := s.checkRulesAndReport()
	c.dropScope(s)
	err = s.cleanUp(ctx)
	// Revert the writes outside the chroot only if no other scope is open, because another test may depend on
	// that data.
	if writes := s.proxy.Writes(); err == nil && len(writes) > 0 && len(c.scopesOn(s.ensemble)) == 0 {
		err = s.ensemble.withAdminConn(ctx, func(conn *ops.Conn) error { return s.snapshot.restore(ctx, conn, writes) })
	}
	if err != nil {
		return nil, fmt.Errorf("cannot clean up after the test: %w", err)
	}
	return verdict, nil
}

// dropScope releases the scope's resources in this process. It does not change the ensemble.
func (c *controller) dropScope(s *scope) {
	s.cancelWaits(errScopeClosed)
	s.proxy.Close()
	delete(c.scopes.items, s.id)
	for _, id := range s.ruleIDs {
		delete(c.rules.items, id)
	}
}

// cleanUp prepares the ensemble for the next test. It undoes server faults, expires the test's sessions and
// deletes its chroot.
func (s *scope) cleanUp(ctx context.Context) error {
	e := s.ensemble
	if err := s.repairServers(ctx); err != nil {
		e.faultOwner = nil
		return err
	}

	for _, session := range s.proxy.Sessions() {
		_, err := e.cluster.Expire(ctx, session)
		// Apache servers cannot expire sessions on request, so let the sessions time out.
		if errors.Is(err, localcluster.ErrNotForEngine) {
			break
		}
		if err != nil && !errors.Is(err, localcluster.ErrNoSession) {
			return err
		}
	}

	if s.chroot == "" {
		return nil
	}
	return e.withAdminConn(ctx, func(conn *ops.Conn) error {
		if err := conn.Sync(ctx, s.chroot); err != nil {
			return err
		}
		if _, err := conn.Remove(ctx, s.chroot, ops.RemoveOptions{Recursive: true}); !errors.Is(err, ops.ErrNoNode) {
			return err
		}
		return nil
	})
}
