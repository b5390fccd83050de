package kerberos

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"os"
	"strings"
)

// ticketSource obtains service tickets using either a ticket cache or a keytab.
type ticketSource struct {
	kdcs    kdcClient
	client  principal
	tgt     credential
	tgtErr  error    // why tgt is unusable, or nil
	cache   *cache   // nil for a keytab
	account *account // nil for a cache
}

// chooseSource chooses between the ticket cache and a keytab.
func (c *Client) chooseSource(ctx context.Context, k kdcClient) (ticketSource, error) {
	c.mu.Lock()
	self := c.identity
	c.mu.Unlock()

	s := c.settings
	if s.Keytab != "" && !s.CacheFirst {
		return c.fromKeytab(ctx, k, s.Keytab, self)
	}

	from, err := k.fromCache(ctx, cmp.Or(s.Cache, k.defaultCache()), self)
	switch {
	case err == nil && from.tgtErr == nil:
		return from, nil
	case s.Keytab != "":
		return c.fromKeytab(ctx, k, s.Keytab, self)
	}

	keytab := cmp.Or(c.clientKeytab, k.defaultClientKeytab())
	if keytab == "" {
		return from, err
	}
	if err != nil {
		return c.fromKeytab(ctx, k, keytab, self)
	}

	// As in MIT's client, use the keytab only if it has keys for the expired cache's principal, so that the
	// identity does not change.
	if _, err := loadKeys(keytab, from.client, ""); err != nil {
		return from, nil //nolint:nilerr // from.tgtErr reports the failure
	}
	return c.fromKeytab(ctx, k, keytab, from.client)
}

// defaultClientKeytab returns the path of MIT Kerberos's default client keytab, which applies if
// KRB5_CLIENT_KTNAME is not set. It returns "" if the file does not exist.
func (p profile) defaultClientKeytab() string {
	for _, fallback := range []string{"/etc/krb5/user/%{euid}/client.keytab", "/var/kerberos/krb5/user/%{euid}/client.keytab"} {
		file := keytabFile(p.pathSetting("default_client_keytab_name", fallback))
		if _, err := os.Stat(file); err == nil {
			return file
		}
	}
	return ""
}

func (k kdcClient) fromCache(ctx context.Context, name string, self principal) (ticketSource, error) {
	ctx, cancel := k.cacheContext(ctx)
	defer cancel()
	found, err := k.loadCache(ctx, name, self)
	if err != nil {
		return ticketSource{}, err
	}
	from := ticketSource{kdcs: k, client: found.client, cache: found}
	from.tgt, from.tgtErr = found.tgt()
	return from, nil
}

// fromKeytab logs in with a keytab. If the file is unusable, belongs to another principal or has rejected
// keys, it falls back to the keys of the last successful login.
func (c *Client) fromKeytab(ctx context.Context, k kdcClient, file string, self principal) (ticketSource, error) {
	previous := c.LastKeytab.lastGoodKeys(file)
	if previous != nil && self.Name == "" {
		self = previous.client
	}

	var from ticketSource
	read, err := loadKeys(file, self, k.setting("default_realm"))
	if err == nil {
		if from, err = c.logIn(ctx, k, file, read); err == nil {
			c.LastKeytab.rememberKeys(file, read)
		}
		if !errors.Is(err, errKeyRefused) {
			return from, err
		}
	}

	if previous == nil {
		return from, err
	}
	from, previousErr := c.logIn(ctx, k, file, previous)
	if errors.Is(previousErr, errKeyRefused) {
		return from, err
	}
	if c.LastKeytab.isNewProblem(err) && c.Warn != nil {
		c.Warn(err.Error() + "; continuing with the previous keys")
	}
	return from, previousErr
}

func (c *Client) logIn(ctx context.Context, k kdcClient, file string, keys *clientKeys) (ticketSource, error) {
	a := accountOf(accountKey{c.settings.Config, file, keys.client, keys.version})
	tgt, err := a.tgt(ctx, k, keys)
	return ticketSource{kdcs: k, client: keys.client, tgt: tgt, account: a}, err
}

// ticket returns a ticket for the first principal in names that the cache or the KDC knows. byAddress reports
// whether that principal depends on the server's IP address. A cached ticket is preferred if it expires later
// than old, unless the server rejected old.
func (s ticketSource) ticket(ctx context.Context, names func(context.Context) iter.Seq2[principal, bool], old ticket) (_ ticket, byAddress bool, err error) {
	saved, savedByAddress := s.cachedInTime(ctx, names)
	usable := saved.Cached && saved.End.After(old.End)
	if usable && !old.Refused {
		return saved, savedByAddress, nil
	}

	if usable { // a silent KDC must not delay the fallback
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewTimeout)
		defer cancel()
	}
	got, byAddress, err := s.fromKDC(ctx, names(ctx))
	if err != nil && usable {
		return saved, savedByAddress, nil
	}
	return ticket{credential: got}, byAddress, err
}

// cachedInTime searches the ticket cache. It gives up on slow DNS only if it can find a ticket without DNS.
func (s ticketSource) cachedInTime(ctx context.Context, names func(context.Context) iter.Seq2[principal, bool]) (_ ticket, byAddress bool) {
	withoutDNS, cancel := context.WithCancel(ctx)
	cancel()
	if fallback, _ := s.cached(names(withoutDNS)); fallback.Cached {
		ctx, cancel = s.kdcs.cacheContext(ctx)
		defer cancel()
	}
	return s.cached(names(ctx))
}

func (s ticketSource) cached(names iter.Seq2[principal, bool]) (_ ticket, byAddress bool) {
	for service, byAddress := range names {
		if s.cache == nil || !s.cache.hasService(service.Name) {
			break // avoid the DNS lookups needed for further names
		}
		if saved, found := s.cache.serviceTicket(service); found {
			return ticket{credential: saved, Cached: true}, byAddress
		}
	}
	return ticket{}, false
}

func (s ticketSource) fromKDC(ctx context.Context, names iter.Seq2[principal, bool]) (_ credential, byAddress bool, err error) {
	if s.tgtErr != nil {
		return credential{}, false, s.tgtErr
	}

	var unknown []string
	for service, byAddress := range names {
		got, err := s.kdcs.serviceTicket(ctx, s.tgt, service)
		if errors.Is(err, errTGTRefused) && s.account != nil {
			s.account.discard(s.tgt)
		}
		if !errors.Is(err, errUnknownService) {
			return got, byAddress, err
		}

		unknown = append(unknown, service.String())
		// The next name may need a slow DNS lookup. A caller that stops waiting gets the KDC's answer so far.
		provisional := unknownServiceError(strings.Join(unknown, " or "))
		provisional.Retry = true
		s.kdcs.timeoutErr.Store(provisional)
	}
	return credential{}, false, unknownServiceError(strings.Join(unknown, " or "))
}
