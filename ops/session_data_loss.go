package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// A server refuses a client that has seen a later zxid than its own. An ensemble that was restored from a
// backup may therefore refuse a session forever, without ever reporting that the session has expired. The
// client has to give the session up itself. The session must not resume even if the servers accept it later,
// because it would own the znodes that it had at the time of the backup.

// longestUsualTimeout is the longest session timeout that servers grant by default.
const longestUsualTimeout = 40 * time.Second

// ErrDataLost means that the ensemble lacks transactions that this client has seen.
var ErrDataLost = session.ErrDataLost

var errSessionAhead = fmt.Errorf("%w: %w", ErrSessionExpired, ErrDataLost)

// checkDataLoss is called when a server has refused the session because the server is behind. It records
// whether the whole ensemble is behind.
//
// A standalone server speaks only for itself, so a majority of the configured servers must then be behind.
func (s *serverSearch) checkDataLoss(server string, standalone bool) {
	c := s.transport.c
	if usesRememberedAddress(server) {
		return
	}

	s.mu.Lock()
	s.serversBehind[server] = true
	isMinority := 2*len(s.serversBehind) <= len(c.servers())
	s.mu.Unlock()
	if !s.resuming || s.dataLostAt.Load() != nil || (standalone && isMinority) {
		return
	}

	ctx, cancel := context.WithTimeout(s.ctx, 2*s.stepTimeout())
	defer cancel()
	probe, err := Dial(ctx, Config{
		Servers:        []string{server},
		Auth:           c.currentAuth(),
		Kerberos:       c.cfg.Kerberos,
		TLS:            c.cfg.TLS,
		ConnectTimeout: s.stepTimeout(),
		SessionTimeout: longestUsualTimeout,
	})
	if err != nil {
		return // the next diagnosis tries again
	}

	if lost, _ := probe.RolledBack(ctx, "", c.Seen()); lost {
		rollback.RecordOldLeases(slices.Concat(c.cfg.Servers, c.servers()), max(c.SessionTimeout(), probe.SessionTimeout()))
		s.dataLostAt.CompareAndSwap(nil, new(time.Now()))
	}
	_ = probe.Close() // the session owns nothing
}

// inheritOldLeases applies a data loss that was recorded for an SRV address to one of its servers. Recipes ask
// about the server of their session, whose record may be newer than the loss.
func (c *Conn) inheritOldLeases(server string) {
	name := c.cfg.Servers[0]
	if !dns.IsSRV(name) {
		return
	}

	if left := rollback.OldLeasesLeft(name); left > 0 {
		rollback.RecordOldLeases([]string{server}, left)
	}
}

// usesRememberedAddress reports whether DNS fails for a server, whose address may then belong to another ensemble.
func usesRememberedAddress(server string) bool { return dns.LastError(hostOf(server)) != nil }

// endAfterDataLoss reports whether the ensemble has lost data. If so, it first ends the session, one session
// timeout after the loss was detected. winner is the attempt that a server has answered, or nil.
func (s *serverSearch) endAfterDataLoss(winner *connectAttempt) bool {
	c, lostAt := s.transport.c, s.dataLostAt.Load()
	if lostAt == nil {
		return false
	}

	if winner != nil {
		winner.mayOwnSession = errors.Is(checkSession(winner.resp, c.SessionID()), errSessionReplaced)
		winner.abandon()
	}

	if c.cfg.NoServer != nil {
		c.cfg.NoServer(&session.OutageError{Err: c.connectError(ErrNoServer), Since: s.startedAt})
	}

	await.Sleep(s.ctx, c.SessionTimeout()-time.Since(*lostAt))
	c.markEnded(errSessionAhead)
	return true
}

// RolledBack reports whether the servers have returned to a state from before the znode at path had the given
// [Stat.Pzxid], as after a restore from a backup. It distinguishes lost znodes from deleted ones: a deletion
// raises the Pzxid of the nearest remaining ancestor. If path is empty, pzxid may be any value of [Conn.Seen].
//
// Later changes to that ancestor's children can hide a rollback, so false is not a proof.
func (c *Conn) RolledBack(ctx context.Context, path string, pzxid int64) (bool, error) {
	lost, err := c.ensembleLacks(ctx, pzxid)
	if lost && path == "" && usesRememberedAddress(c.Server()) {
		return false, fmt.Errorf("%w: %w", ErrNoServer, errServerBehind)
	}
	if lost || err != nil || path == "" {
		return lost, err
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

// ensembleLacks reports whether the whole ensemble is behind zxid.
//
// An older epoch after a sync is no proof. A new leader reports the first zxid of its epoch, which its followers
// pass only with the next transaction, and opening a local session is not a transaction. A sync also succeeds
// on a leader that has just been deposed. A transaction that changes nothing settles both cases, because an
// intact ensemble gives it a zxid above all earlier ones.
func (c *Conn) ensembleLacks(ctx context.Context, zxid int64) (bool, error) {
	err := c.Sync(ctx, "/")
	synced := c.Seen()
	if err != nil || synced >= zxid || synced>>32 == zxid>>32 {
		return err == nil && synced < zxid, err
	}

	_, err = c.Multi(ctx, []Op{CheckOp("/", Any)}) // gets a zxid even if the check fails
	switch {
	case Unanswered(err) || ctx.Err() != nil || c.Err() != nil:
		return false, cmp.Or(ctx.Err(), c.Err(), ErrConnLost)
	case c.Seen() == synced: // the connection is read-only, so only a real transaction counts as evidence
		return uint32(zxid) != 0, nil
	}
	return c.Seen() <= zxid, nil
}
