package ops

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// Servers accept any digest password, so only a denied request shows that a password has been revoked. If the
// password file has changed by then, the session tries the new password. It needs a new connection for that,
// because a connection cannot drop an identity, and the ACL "auth" would grant new znodes to both passwords.

// A failed trial costs two reconnects. Within trialInterval, a session therefore repeats no trial for the same
// path and passwords, and stops after maxFailedTrials. Trials are counted by path, so that a znode that is
// always denied does not prevent the trial that a lock's heartbeat needs.
const (
	trialInterval   = time.Minute
	maxFailedTrials = 8
)

// passwordRotation is a session's state for trying new digest passwords.
type passwordRotation struct {
	turn     chan struct{} // a mutex that is held during a trial; nil if the session has no password files
	failed   []failedTrial // guarded by turn
	fallback []Auth        // replaces the files' passwords after a failed trial; guarded by Conn.mu
}

type failedTrial struct {
	path      string
	passwords []Auth
	at        time.Time
}

type passwordTrialKey struct{}

func (a Auth) hasPasswordFile() bool { return a.Scheme == "digest" && a.File != "" }

func newPasswordRotation(ids []Auth) passwordRotation {
	if !slices.ContainsFunc(ids, Auth.hasPasswordFile) {
		return passwordRotation{}
	}
	return passwordRotation{turn: make(chan struct{}, 1)}
}

// withPasswordRotation calls send, and calls it again if it is denied and another password may help.
func (c *Conn) withPasswordRotation(ctx context.Context, path string, send func(context.Context) error) error {
	connection := c.connectionCount.Load()
	err := send(ctx)
	if errors.Is(err, ErrNoAuth) {
		c.retryDenied(ctx, connection, path, func(ctx context.Context) bool {
			err = send(ctx)
			return errors.Is(err, ErrNoAuth)
		})
	}
	return err
}

// retryDenied calls resend if another password may authorize a denied request for path. connection is the value
// of connectionCount before that request. The result is true if a retry was not denied.
func (c *Conn) retryDenied(ctx context.Context, connection int32, path string, resend func(context.Context) (denied bool)) bool {
	r := &c.rotation
	if r.turn == nil || ctx.Value(passwordTrialKey{}) != nil || session.ClosesAfterRead(ctx) || dryrun.From(ctx) != nil || c.Err() != nil {
		return false
	}

	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return false
	}

	// Mark the context, so that resend does not wait for the turn that this call holds.
	ctx = context.WithValue(ctx, passwordTrialKey{}, true)
	if c.connectionCount.Load() != connection && !resend(ctx) {
		return true // the request had been sent with a password that is no longer in use
	}

	old := c.currentAuth()
	next := rereadPasswords(old)
	if samePasswords(old, next) || !r.mayTry(path, next) {
		return false
	}

	if kind, err := c.serverKind(ctx); err != nil || kind == kindClickHouseKeeper {
		return false // Keeper cannot resume a session, so a trial would stop healthy jobs
	}

	c.reconnectWith(ctx, nil)
	defer c.wg.Go(c.recheckWatches) // the server drops watch events while a password is denied
	if !resend(ctx) {
		return true
	}

	r.failed = append(r.failed, failedTrial{path, next, time.Now()})
	c.reconnectWith(c.ctx, old)
	c.warn("neither the new nor the previous digest password may access " + path + "; keeping the previous password until another znode rejects it")
	return false
}

func (r *passwordRotation) mayTry(path string, passwords []Auth) bool {
	r.failed = slices.DeleteFunc(r.failed, func(t failedTrial) bool {
		return time.Since(t.at) > trialInterval || !samePasswords(t.passwords, passwords)
	})
	return len(r.failed) < maxFailedTrials && !slices.ContainsFunc(r.failed, func(t failedTrial) bool { return t.path == path })
}

// rereadPasswords returns a copy of ids with the current content of each usable password file.
func rereadPasswords(ids []Auth) []Auth {
	ids = slices.Clone(ids)
	for i, id := range ids {
		if !id.hasPasswordFile() {
			continue
		}
		if secret, err := readSecret(id.File, id.Data); err == nil {
			ids[i].Data = secret
		}
	}
	return ids
}

func samePasswords(a, b []Auth) bool {
	return slices.EqualFunc(a, b, func(a, b Auth) bool { return bytes.Equal(a.Data, b.Data) })
}

// reconnectWith resumes the session on a new connection. The connection uses the digest passwords in fallback,
// or those in the files if fallback is nil.
func (c *Conn) reconnectWith(ctx context.Context, fallback []Auth) {
	c.mu.Lock()
	c.rotation.fallback = fallback
	c.mu.Unlock()

	// Disconnect only once there is a connection, because one that is being opened may have chosen its passwords
	// already.
	if s, err := c.awaitTransport(ctx); err == nil {
		s.disconnect()
		_, _ = c.awaitTransport(ctx) // the next request reports an outage
	}
}
