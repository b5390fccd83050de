package ops

import (
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// stepAsideIfRefused ends a session that blocks other processes once its logins have been refused for a
// session timeout. A server renews the session at the connect request, before the login, so the retries would
// otherwise keep its znodes alive forever. All leases of the session have run out by then.
func (s *serverSearch) stepAsideIfRefused(a *connectAttempt) {
	c := s.transport.c

	// An interrupted login renews the session too, and is how an old server rejects a revoked password.
	loginFailed := errors.Is(a.err, ErrNoAuth) || errors.Is(a.err, errLoginInterrupted) || isKerberosError(a.err)
	isRefused := a.respFrame != nil && loginFailed
	if !isRefused || !session.IsBlocking(c) || !s.refusedLogins.FailUnconnected(c.SessionTimeout()) {
		return
	}

	handle := c.SessionHandle()
	handle.SASL = nil
	_ = handle.closeOnServer(s.ctx, a.server, nil) // if the server requires a login for this, the session expires
	c.markEnded(errtext.New(errors.Join(ErrSessionExpired, session.ErrSteppedAside), "cannot log in: %v; %v", a.err, session.ErrSteppedAside))
}
