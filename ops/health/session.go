package health

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// test asks the server for a session, which only a quorum can grant, or uses the one that it has granted
// before. It returns why the server does not serve.
func (t *target) test(ctx context.Context, a *answers) error {
	if t.conn != nil && !t.conn.Connected() {
		t.leave()
	}
	if t.conn == nil {
		if err := t.open(ctx); err != nil {
			return reason(err)
		}
	}
	began := time.Now()
	if err := t.conn.Sync(ctx, "/"); err != nil && !errors.Is(err, ops.ErrNoAuth) {
		t.leave()
		return reason(err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.Synced = time.Since(began)
	return nil
}

// open opens a session, and reads what seldom changes.
func (t *target) open(ctx context.Context) error {
	cfg := t.cfg.Ensemble
	cfg.Servers = []string{t.address}
	began := time.Now()
	conn, err := ops.Dial(ctx, cfg)
	if err != nil {
		return err
	}
	t.conn = conn
	t.settled = sessionData{
		opened: time.Since(began),
		id:     int64(uint64(conn.SessionID()) >> 56), // the top byte of a session id is the server id
	}
	config, _, err := conn.EnsembleConfig(ctx)
	t.settled.members = ParseMembers(string(config))
	t.settled.unseen = missed(nil, configPath, reason(err))
	t.settled.conf, err = t.configuration(ctx)
	t.settled.unseen = missed(t.settled.unseen, "conf", err)
	if id, err := strconv.ParseInt(t.settled.conf["server_id"], 10, 64); err == nil { // Keeper's session ids lack it
		t.settled.id = id
	}
	return nil
}

// leave ends the session.
func (t *target) leave() {
	if t.conn != nil {
		_ = t.conn.Close() // the session expires anyway
		t.conn = nil
	}
}

// reason returns what an error of ops says of a server, without what was tried and where.
func reason(err error) error {
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		err = bad.Err
	}
	if all, ok := err.(interface{ Unwrap() []error }); ok && errors.Is(err, ops.ErrNoServer) {
		return all.Unwrap()[1] // "no server can be reached: " is in front
	}
	return err
}
