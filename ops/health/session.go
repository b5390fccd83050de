package health

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// The ways in which a server that answers has no quorum.
var (
	errReadOnly = errtext.New(ops.ErrNoQuorum, "it is read-only: it has lost the quorum and serves reads alone")
	errNoCommit = errtext.New(ops.ErrNoQuorum, "it opens sessions, but no quorum commits a write")
)

// testSession asks the server for a session, or uses the one that it has granted before. It returns why the server
// does not serve.
func (t *target) testSession(ctx context.Context, a *answers, r *round) error {
	if t.conn != nil && (t.broken || !t.conn.Connected()) {
		t.closeSession()
	}
	fresh := t.conn == nil
	if fresh {
		if err := t.open(ctx); err != nil {
			return serverReason(err)
		}
	}
	t.broken = true
	began := time.Now()
	if err := t.conn.Sync(ctx, "/"); t.failed(err) {
		return serverReason(err)
	}
	synced := time.Since(began)
	members, unread := t.members(ctx)
	standalone := members == nil && unread == nil
	if !standalone && (fresh || r.trouble) {
		if err := t.commitNoop(ctx); err != nil {
			return err
		}
	}
	t.broken = false
	a.mu.Lock()
	defer a.mu.Unlock()
	a.fresh, a.Synced, a.Members = fresh, synced, members
	a.membersHidden = unread != nil && !errors.Is(unread, ops.ErrUnsupported)
	a.Unseen = appendUnseen(a.Unseen, configPath, serverReason(unread))
	return nil
}

// failed reports whether a request got no answer. A refusal by an ACL or a fence is an answer.
func (t *target) failed(err error) bool {
	refused := errors.Is(err, ops.ErrNoAuth) || errors.Is(err, ops.ErrFenced)
	return err != nil && (!refused || t.conn.Err() != nil)
}

// commitNoop has a quorum commit a transaction that changes nothing. With local sessions, neither a new session nor
// a sync needs a quorum.
func (t *target) commitNoop(ctx context.Context) error {
	err := t.conn.Confirm(ctx, "/")
	switch {
	case !t.failed(err):
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return errNoCommit
	}
	return serverReason(err)
}

// members reads the list of members, which a reconfiguration can change at any time.
func (t *target) members(ctx context.Context) (*Members, error) {
	config, _, err := t.conn.EnsembleConfig(ctx)
	if err != nil && t.settled.members != nil {
		return t.settled.members, nil
	}
	return ParseMembers(string(config)), err
}

func (t *target) dial(ctx context.Context) (*ops.Conn, error) {
	cfg := t.cfg.Ensemble
	cfg.Servers, cfg.TLS = []string{t.address}, t.tls
	return ops.Dial(ctx, cfg)
}

// open opens a session, and reads what seldom changes.
func (t *target) open(ctx context.Context) error {
	began := time.Now()
	conn, err := t.dial(ctx)
	if err != nil {
		return err
	}
	t.conn = conn
	t.settled = sessionData{opened: time.Since(began)}
	err = t.readConf(ctx)
	t.settled.unseen = appendUnseen(nil, "conf", err)
	return nil
}

// identify adds to s what its session tells.
func (t *target) identify(s *Server) {
	s.Session = t.conn.SessionID()
	s.ID = s.Members.fullID(s.Session)
	if id, err := strconv.ParseInt(t.settled.conf[keeperID], 10, 64); err == nil {
		s.ID = id
	}
	s.Opened = t.settled.opened
	s.Conf = t.settled.conf
	s.Unseen = append(s.Unseen, t.settled.unseen...)
}

// keeperID is the key of conf with the id of a ClickHouse Keeper. Its session ids lack it.
const keeperID = "server_id"

// closeSession ends the session.
func (t *target) closeSession() {
	if t.conn != nil {
		_ = t.conn.Close() // the session expires anyway
		t.conn = nil
	}
}

// serverReason returns what an error of ops says of a server, without what was tried and where.
func serverReason(err error) error {
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		err = bad.Err
	}
	if all, ok := err.(interface{ Unwrap() []error }); ok && errors.Is(err, ops.ErrNoServer) {
		return all.Unwrap()[1] // "no server can be reached: " is in front
	}
	return err
}
