package kerberos

import (
	"cmp"
	"context"
	"errors"
	"os"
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
	// Both may be set before the first use.
	LastKeytab *LastKeytab
	Warn       func(string)

	settings     Settings
	clientKeytab string // KRB5_CLIENT_KTNAME

	mu      sync.Mutex
	self    principal          // from the first ticket on: a later kinit must not change the session's identity
	tickets map[Server]*ticket // IP is "" if the ticket serves all addresses of the host
}

// ticket is a credential for a server.
type ticket struct {
	credential
	RenewAt time.Time
	Refused bool // by the server, which may have a new key
	Cached  bool // it is from the ticket cache, and not from the KDC
}

// Absolute returns the settings with the variables of Kerberos and the working directory as they are now.
func (s Settings) Absolute() Settings {
	s.Keytab = keytabFile(s.Keytab)
	s.Config = AbsoluteConfig(cmp.Or(s.Config, os.Getenv("KRB5_CONFIG")))
	s.Cache = AbsoluteCache(cmp.Or(s.Cache, os.Getenv("KRB5CCNAME")))
	return s
}

// New returns a client. It reads no file yet, but fixes their names: see [Settings.Absolute].
func New(s Settings) *Client {
	s = s.Absolute()
	return &Client{
		settings: s, clientKeytab: keytabFile(os.Getenv("KRB5_CLIENT_KTNAME")),
		self: parsePrincipal(s.Principal), tickets: map[Server]*ticket{},
	}
}

// renewLimit is how long a login waits for a new ticket while it has an old one to try.
const renewLimit = 500 * time.Millisecond

// Prepare returns the login to a server. It asks the KDC only if it has no valid ticket. If that fails, it uses
// the old ticket: servers accept one for some minutes after its end, since clocks may differ.
func (c *Client) Prepare(ctx context.Context, server Server) (*Login, error) {
	old, found := c.heldTicket(server)
	if found && !old.Refused && time.Now().Before(old.End) {
		return &Login{client: c, server: server, ticket: old}, nil
	}
	if found {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewLimit)
		defer cancel()
	}
	fresh, err := c.fetch(ctx, server)
	switch {
	case err == nil:
		return &Login{client: c, server: server, ticket: fresh}, nil
	case found:
		return &Login{client: c, server: server, ticket: old, notRenewed: err}, nil
	}
	return nil, err
}

func (c *Client) heldTicket(server Server) (ticket, bool) {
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
func (c *Client) fetch(ctx context.Context, server Server) (ticket, error) {
	p, err := loadProfile(c.settings.Config)
	if err != nil {
		return ticket{}, err
	}
	got, err := c.fetchFrom(ctx, newKDCs(p), server)
	if errors.Is(err, errTGTRefused) { // a keytab gives a new one
		got, err = c.fetchFrom(ctx, newKDCs(p), server)
	}
	return got, err
}

func (c *Client) fetchFrom(ctx context.Context, k kdcs, server Server) (ticket, error) {
	from, err := c.source(ctx, k)
	if err != nil {
		return ticket{}, err
	}
	old, _ := c.heldTicket(server)
	got, byAddress, err := from.ticket(ctx, c.settings.principals(ctx, k.profile, server, from.client.Realm), old)
	if err != nil {
		return ticket{}, err
	}
	got.RenewAt = halfway(got.End)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.self = from.client
	if !byAddress {
		delete(c.tickets, server)
		server.IP = ""
	}
	c.tickets[server] = new(got)
	return got, nil
}

func halfway(end time.Time) time.Time { return time.Now().Add(time.Until(end) / 2) }
