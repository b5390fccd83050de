package kerberos

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"
)

// SharedCredentials passes tickets and keys from one session to the next, so that a new session needs no KDC. The zero
// value is ready to use, and it is safe for concurrent use.
type SharedCredentials struct {
	keytab LastKeytab
	store  atomic.Pointer[ticketStore]
}

// NewClient is like [New], but the client shares the previous client's tickets if both log in alike.
func (sh *SharedCredentials) NewClient(ctx context.Context, s Settings, warn func(string)) *Client {
	c := New(s)
	c.LastKeytab, c.Warn = &sh.keytab, warn
	old := sh.store.Load()
	if old != nil && old.settings == c.settings && old.clientKeytab == c.clientKeytab && old.isUseful() && !old.userHasChanged(ctx) {
		c.ticketStore = old
	}
	sh.store.Store(c.ticketStore)
	return c
}

// isUseful reports whether the store has a valid ticket or is about to get one.
func (ts *ticketStore) isUseful() bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, t := range ts.tickets {
		if !t.Refused && time.Now().Before(t.End) {
			return true
		}
	}
	return len(ts.requests) > 0
}

// userHasChanged reports whether kinit has put another principal into the ticket cache.
func (ts *ticketStore) userHasChanged(ctx context.Context) bool {
	s := ts.settings
	p, err := loadProfile(s.Config)
	if err != nil || (s.Keytab != "" && !s.CacheFirst) {
		return false
	}
	k := newKDCClient(p)
	found, err := k.loadCache(ctx, cmp.Or(s.Cache, k.defaultCache()), parsePrincipal(s.Principal))
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return err == nil && len(ts.tickets) > 0 && found.client != ts.identity
}
