package health

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// Errors for a server that responds but has no quorum.
var (
	errReadOnly = errtext.New(ops.ErrNoQuorum, "it is read-only: it has lost the quorum and serves reads alone")
	errNoCommit = errtext.New(ops.ErrNoQuorum, "it opens sessions, but no quorum commits a write")
)

// testSession checks that the server is serving, using the existing session or a new one. It returns the
// reason if the server is not serving.
func (t *target) testSession(ctx context.Context, a *replyCollector, r *round) error {
	if t.conn != nil && (t.broken || !t.conn.Connected()) {
		t.closeSession()
	}
	fresh := t.conn == nil
	if fresh {
		if err := t.openSession(ctx); err != nil {
			return underlyingCause(err)
		}
	}

	t.broken = true
	began := time.Now()
	if err := t.conn.Sync(ctx, "/"); t.isServerFailure(err) {
		return underlyingCause(err)
	}
	synced := time.Since(began)

	members, membersErr := t.readMembers(ctx)
	standalone := members == nil && membersErr == nil
	if !standalone && (fresh || r.hadFailure) {
		if err := t.commitNoop(ctx); err != nil {
			return err
		}
	}
	t.broken = false

	a.mu.Lock()
	defer a.mu.Unlock()
	a.isNewSession = fresh
	a.Synced = synced
	a.Members, a.membersErr = members, membersErr
	return nil
}

// isServerFailure reports whether err means that the server did not process a request. A rejection by an ACL or a
// fencing check shows that the server works.
func (t *target) isServerFailure(err error) bool {
	refused := errors.Is(err, ops.ErrNoAuth) || errors.Is(err, ops.ErrFenced)
	return err != nil && (!refused || t.conn.Err() != nil)
}

// commitNoop tests the quorum by committing a transaction that changes nothing. Opening a session and syncing
// is not enough, because with local sessions neither needs a quorum.
func (t *target) commitNoop(ctx context.Context) error {
	err := t.conn.Confirm(ctx, "/")
	switch cause := context.Cause(ctx); {
	case !t.isServerFailure(err):
		return nil
	case errors.Is(cause, context.DeadlineExceeded) && !errors.Is(cause, errWaitExpired):
		return errNoCommit
	case cause != nil: // the caller cancelled the check, so the state of the quorum is unknown
		return errtext.New(cause, "the check timed out or was interrupted before the server answered")
	}
	return underlyingCause(err)
}

// readMembers reads the member list. It is called for every sample, because a reconfiguration can happen at
// any time.
func (t *target) readMembers(ctx context.Context) (*Members, error) {
	config, _, err := t.conn.EnsembleConfig(ctx)
	return ParseMembers(string(config)), err
}

func (t *target) dial(ctx context.Context) (*ops.Conn, error) {
	cfg := t.cfg.Ensemble
	cfg.Servers, cfg.TLS = []string{t.address}, t.tls
	return ops.Dial(ctx, cfg)
}

// openSession opens a session and discards the data cached for the previous one.
func (t *target) openSession(ctx context.Context) error {
	began := time.Now()
	conn, err := t.dial(ctx)
	if err != nil {
		return err
	}
	t.conn = conn
	t.cached = sessionData{openDuration: time.Since(began)}
	return nil
}

// closeSession closes the target's session, if any.
func (t *target) closeSession() {
	if t.conn != nil {
		_ = t.conn.Close() // the session expires anyway
		t.conn = nil
	}
}

// underlyingCause strips the operation and address from an ops error, leaving only the cause.
func underlyingCause(err error) error {
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		err = bad.Err
	}
	if all, ok := err.(interface{ Unwrap() []error }); ok && errors.Is(err, ops.ErrNoServer) {
		return all.Unwrap()[1] // drop the ErrNoServer prefix
	}
	return err
}
