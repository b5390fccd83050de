package ops

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops/wire"
)

// A server refuses a client that has seen a later zxid than its own. An ensemble that was restored from a
// backup may therefore refuse a session forever, without ever reporting that the session has expired. The
// client has to give the session up itself. It first waits for a full session timeout, so that every lease
// from before the restore has ended by the time it competes for a lock again.

// ErrDataLost means that the ensemble lacks transactions that this client has seen.
var ErrDataLost = session.ErrDataLost

var errSessionAhead = fmt.Errorf("%w: %w", ErrSessionExpired, ErrDataLost)

// checkDataLoss is called when a server has refused the session because the server is behind. It records
// whether the whole ensemble is behind.
//
// A server that merely lags catches up when a new session syncs with its leader. A standalone server has no
// leader, so it speaks only for itself: a majority of the configured servers must then be behind.
func (f *serverSearch) checkDataLoss(server string, standalone bool) {
	c := f.transport.c
	f.mu.Lock()
	f.serversBehind[server] = true
	isMinority := 2*len(f.serversBehind) <= len(c.cfg.Servers)
	f.mu.Unlock()
	if !f.resuming || f.dataLostAt.Load() != nil || (standalone && isMinority) {
		return
	}
	ctx, cancel := context.WithTimeout(f.ctx, f.stepTimeout())
	defer cancel()
	probe, err := Dial(ctx, Config{Servers: []string{server}, Auth: c.currentAuth(), Kerberos: c.cfg.Kerberos, TLS: c.cfg.TLS, ConnectTimeout: f.stepTimeout()})
	if err != nil {
		return // the next diagnosis tries again
	}
	if probe.Sync(ctx, "/") == nil && probe.Seen() < c.Seen() {
		f.dataLostAt.CompareAndSwap(nil, new(time.Now()))
	}
	_ = probe.Close() // the session owns nothing
}

// endAfterDataLoss ends the session if the ensemble lost data a session timeout ago, and reports whether it
// did. winner is the attempt that a server has answered, or nil.
//
// New writes can take the ensemble past the session's zxid before that time, and the servers then report an
// expiry. A lock holder that has seen a later zxid is still refused and still runs, so the wait continues.
func (f *serverSearch) endAfterDataLoss(winner *connectAttempt) bool {
	c, lostAt := f.transport.c, f.dataLostAt.Load()
	if lostAt == nil {
		return false
	}
	left := c.SessionTimeout() - time.Since(*lostAt)
	if winner != nil && checkSession(winner.resp, c.SessionID()) != nil {
		winner.mayOwnSession = winner.resp.SessionID != 0
		winner.abandon()
		await.Sleep(f.ctx, left)
	} else if winner != nil || left > 0 {
		return false
	}
	c.markEnded(errSessionAhead)
	return true
}

// RolledBack reports whether the servers have returned to a state from before the znode at path had the given
// [Stat.Pzxid], as after a restore from a backup. It distinguishes lost znodes from deleted ones: a deletion
// raises the Pzxid of the nearest remaining ancestor.
//
// Later changes to that ancestor's children can hide a rollback, so false is not a proof.
func (c *Conn) RolledBack(ctx context.Context, path string, pzxid int64) (bool, error) {
	if err := c.Sync(ctx, path); err != nil || c.Seen() < pzxid {
		return err == nil, err
	}
	for full := addChroot(c.cfg.Chroot, path); ; full = Parent(full) { // the chroot may be lost too
		var stat wire.Stat
		err := c.doAndDecode(ctx, "exists", wire.OpExists, path, &wire.PathWatchRequest{Path: full}, &stat)
		switch {
		case err == nil && stat.Pzxid < pzxid:
			kind, err := c.serverKind(ctx)
			return err == nil && kind != kindClickHouseKeeper, err // on Keeper, a deletion does not raise the Pzxid
		case !errors.Is(err, ErrNoNode), full == "/":
			return false, ignoreZnodeError(err)
		}
	}
}
