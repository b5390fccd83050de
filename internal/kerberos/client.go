package kerberos

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"time"
)

// Settings describe a login. ops.Kerberos has the same fields, and explains them.
type Settings struct {
	Keytab       string
	CacheFirst   bool
	Cache        string
	Principal    string
	Config       string
	Service      string
	ServerRealm  string
	Canonicalize *bool
}

// Client gets and keeps the tickets of one principal for the servers of an ensemble. Several goroutines may use
// it.
type Client struct {
	settings Settings

	mu      sync.Mutex
	self    principal          // from the first ticket on: a later kinit must not change the session's identity
	tickets map[Server]*ticket // IP is "" if the ticket serves all addresses of the host
}

// ticket is a credential for a server.
type ticket struct {
	credential
	RenewAt time.Time
	Refused bool // by the server, which may have a new key
}

// New returns a client. It reads no file yet, but takes KRB5_CONFIG, KRB5CCNAME and the working directory as
// they are now.
func New(s Settings) *Client {
	s.Keytab = absolute(strings.TrimPrefix(s.Keytab, "FILE:"))
	s.Config = AbsoluteConfig(cmp.Or(s.Config, os.Getenv("KRB5_CONFIG")))
	s.Cache = AbsoluteCache(cmp.Or(s.Cache, os.Getenv("KRB5CCNAME")))
	return &Client{settings: s, self: parsePrincipal(s.Principal), tickets: map[Server]*ticket{}}
}

// renewLimit is how long a login waits for a new ticket while it has an old one to try.
const renewLimit = 500 * time.Millisecond

// Prepare returns the login to a server. It asks the KDC only if it has no valid ticket. If that fails, it uses
// the old ticket: servers accept one for some minutes after its end, since clocks may differ.
func (c *Client) Prepare(ctx context.Context, server Server) (*Login, error) {
	old, found := c.cachedTicket(server)
	if found && !old.Refused && time.Now().Before(old.End) {
		return &Login{client: c, server: server, credential: old.credential}, nil
	}
	if found {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewLimit)
		defer cancel()
	}
	fresh, err := c.fetch(ctx, server)
	switch {
	case err == nil:
		return &Login{client: c, server: server, credential: fresh}, nil
	case found:
		return &Login{client: c, server: server, credential: old.credential, notRenewed: err}, nil
	}
	return nil, err
}

func (c *Client) cachedTicket(server Server) (ticket, bool) {
	var copied ticket
	found := c.withTicket(server, func(t *ticket) { copied = *t })
	return copied, found
}

// withTicket calls f with the ticket for a server, and reports whether there is one.
func (c *Client) withTicket(server Server, f func(*ticket)) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := cmp.Or(c.tickets[server], c.tickets[Server{Host: server.Host}])
	if t != nil {
		f(t)
	}
	return t != nil
}

// fetch gets a new ticket for a server. It reads all files again: kinit or an operator may have replaced them.
func (c *Client) fetch(ctx context.Context, server Server) (credential, error) {
	p, err := loadProfile(c.settings.Config)
	if err != nil {
		return credential{}, err
	}
	from, err := c.source(ctx, p)
	if err != nil {
		return credential{}, err
	}
	var unknown []string
	for service, byAddress := range c.settings.principals(ctx, p, server, from.client.Realm) {
		got, err := from.ticket(ctx, p, service)
		if errors.Is(err, errUnknownService) {
			unknown = append(unknown, service.String())
			continue
		}
		if err == nil {
			c.storeTicket(server, byAddress, from.client, got)
		}
		return got, err
	}
	return credential{}, unknownService(strings.Join(unknown, " or "))
}

func (c *Client) storeTicket(server Server, byAddress bool, self principal, got credential) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.self = self
	if !byAddress {
		delete(c.tickets, server)
		server.IP = ""
	}
	c.tickets[server] = &ticket{credential: got, RenewAt: time.Now().Add(time.Until(got.End) / 2)}
}

// source is where tickets for services come from.
type source struct {
	client principal
	tgt    credential
	noTGT  error  // why there is none
	cache  *cache // nil for a keytab
}

func (c *Client) source(ctx context.Context, p profile) (source, error) {
	c.mu.Lock()
	self := c.self
	c.mu.Unlock()
	s := c.settings
	if s.Keytab == "" || s.CacheFirst {
		from, err := fromCache(cmp.Or(s.Cache, p.defaultCache()), self)
		if s.Keytab == "" || (err == nil && from.noTGT == nil) {
			return from, err
		}
	}
	k, err := loadKeys(s.Keytab, self, p.setting("default_realm"))
	if err != nil {
		return source{}, err
	}
	tgt, err := p.login(ctx, k)
	return source{client: k.client, tgt: tgt}, err
}

func fromCache(name string, self principal) (source, error) {
	found, err := loadCache(name, self)
	if err != nil {
		return source{}, err
	}
	from := source{client: found.client, cache: found}
	from.tgt, from.noTGT = found.tgt()
	return from, nil
}

// ticket asks the KDC for a ticket. If that fails, one that another program has left in the cache serves too.
func (s source) ticket(ctx context.Context, p profile, service principal) (got credential, err error) {
	if err = s.noTGT; err == nil {
		got, err = p.serviceTicket(ctx, s.tgt, service)
	}
	if err == nil || s.cache == nil {
		return got, err
	}
	for _, name := range []principal{service, {Name: service.Name}} { // MIT stores a ticket by the name asked for
		if saved, found := s.cache.find(name); found && time.Now().Before(saved.End) && isAES(saved.Key.KeyType) {
			return saved, nil
		}
	}
	return got, err
}
