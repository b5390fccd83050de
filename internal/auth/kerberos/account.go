package kerberos

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"
)

// account holds the process-wide login state for one version of a keytab. All sessions share it, because a
// KDC locks a principal out after a few failed logins.
type account struct {
	loginSem chan struct{} // semaphore held during a login

	mu    sync.Mutex
	state accountState
}

type accountState struct {
	tgt     credential
	renewAt time.Time
	keyErr  error // set once the KDC has rejected the key
}

type accountKey struct {
	Config, Keytab string
	Client         principal
	Version        keytabVersion
}

// accounts maps accountKey to *account.
var accounts sync.Map

func accountOf(name accountKey) *account {
	a, _ := accounts.LoadOrStore(name, &account{loginSem: make(chan struct{}, 1)})
	return a.(*account) //nolint:errcheck // nothing else is stored
}

// tgt returns a ticket-granting ticket. It logs in if there is no ticket or half of the ticket's lifetime has
// passed. It never retries keys that the KDC has rejected.
func (a *account) tgt(ctx context.Context, k kdcClient, keys *clientKeys) (credential, error) {
	select {
	case a.loginSem <- struct{}{}:
		defer func() { <-a.loginSem }()
	case <-ctx.Done():
		return credential{}, noKDCErrorf("no KDC of the realm %s answers in time; check the KDC and its address in krb5.conf", keys.client.Realm)
	}

	s := a.load()
	if time.Now().Before(s.renewAt) {
		return s.tgt, nil
	}
	if s.keyErr != nil {
		return credential{}, s.keyErr
	}

	tgt, err := k.login(ctx, keys)
	if err == nil {
		s.tgt, s.renewAt = tgt, halfwayTo(tgt.End)
	} else if errors.Is(err, errKeyRefused) {
		s.keyErr = err
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	a.state = s
	return tgt, err
}

func (a *account) load() accountState {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.state
}

// discard forces a new login after the KDC has rejected tgt. It does nothing if tgt has already been
// replaced.
func (a *account) discard(tgt credential) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if bytes.Equal(a.state.tgt.Ticket, tgt.Ticket) {
		a.state.renewAt = time.Time{}
	}
}
