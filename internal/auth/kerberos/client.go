package kerberos

import (
	"cmp"
	"context"
	"iter"
	"os"
	"sync"
	"time"
)

// Settings configures a Kerberos login. See ops.Kerberos, which has the same fields, for their documentation.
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

// Client obtains and caches one principal's service tickets for the servers of an ensemble. It is safe for
// concurrent use.
type Client struct {
	// LastKeytab and Warn are optional, and must be set before the Client is first used. LastKeytab supplies
	// fallback keys if the keytab becomes unusable, and Warn is called with a message when that happens.
	LastKeytab *LastKeytab
	Warn       func(string)

	*ticketStore
	createdAt time.Time
}

// ticketStore is the part of a Client that several sessions can share.
type ticketStore struct {
	settings     Settings
	clientKeytab string // KRB5_CLIENT_KTNAME

	mu sync.Mutex
	// identity is fixed by the first ticket, so that a later kinit cannot change the session's identity.
	identity principal
	tickets  map[Server]*ticket        // the key's IP is "" if the ticket is valid for all of the host's addresses
	requests map[Server]*ticketRequest // the running requests
}

// ticket is a service ticket for a ZooKeeper server, with its renewal state.
type ticket struct {
	credential
	RenewAt time.Time
	Refused bool // the server rejected the ticket, perhaps because its key changed
	Cached  bool // the ticket came from the ticket cache rather than the KDC

	fetchedAt time.Time
}

// Absolute fills in defaults from KRB5_CONFIG and KRB5CCNAME and makes file names absolute, so that later
// changes to those variables or the working directory have no effect.
func (s Settings) Absolute() Settings {
	s.Keytab = keytabFile(s.Keytab)
	s.Config = AbsoluteConfig(cmp.Or(s.Config, os.Getenv("KRB5_CONFIG")))
	s.Cache = AbsoluteCache(cmp.Or(s.Cache, os.Getenv("KRB5CCNAME")))
	return s
}

// New returns a client. It resolves file names with [Settings.Absolute], but does not read the files yet.
func New(s Settings) *Client {
	s = s.Absolute()
	return newClient(s, keytabFile(os.Getenv("KRB5_CLIENT_KTNAME")), parsePrincipal(s.Principal))
}

func newClient(s Settings, clientKeytab string, identity principal) *Client {
	return &Client{
		createdAt: time.Now(),
		ticketStore: &ticketStore{
			settings:     s,
			clientKeytab: clientKeytab,
			identity:     identity,
			tickets:      map[Server]*ticket{},
			requests:     map[Server]*ticketRequest{},
		},
	}
}

// renewTimeout is how long a login waits for a new ticket if it can fall back to an old one.
const renewTimeout = 500 * time.Millisecond

// Prepare returns a Login for a server. It fetches a ticket only if it has no valid one. If fetching fails,
// it falls back to the old ticket, since servers tolerate a few minutes of clock skew after expiry.
func (c *Client) Prepare(ctx context.Context, server Server) (*Login, error) {
	old, found := c.heldTicket(server)
	if found && !old.Refused && time.Now().Before(old.End) {
		return &Login{client: c, server: server, ticket: old}, nil
	}

	if found {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, renewTimeout)
		defer cancel()
	}
	fresh, err := c.fetch(ctx, server)
	switch {
	case err == nil:
		return &Login{client: c, server: server, ticket: fresh}, nil
	case found:
		return &Login{client: c, server: server, ticket: old, renewErr: err}, nil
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

func (c *Client) fetchFrom(ctx context.Context, k kdcClient, server Server) (ticket, error) {
	from, err := c.chooseSource(ctx, k)
	if err != nil {
		return ticket{}, err
	}

	old, _ := c.heldTicket(server)
	names := func(ctx context.Context) iter.Seq2[principal, bool] {
		return c.settings.servicePrincipals(ctx, k.profile, server, from.client.Realm)
	}
	got, byAddress, err := from.ticket(ctx, names, old)
	if err != nil {
		return ticket{}, err
	}
	got.RenewAt, got.fetchedAt = halfwayTo(got.End), time.Now()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.identity = from.client
	if !byAddress {
		delete(c.tickets, server)
		server.IP = ""
	}
	c.tickets[server] = new(got)
	return got, nil
}

// halfwayTo returns the time halfway between now and end, at which a ticket should be renewed.
func halfwayTo(end time.Time) time.Time { return time.Now().Add(time.Until(end) / 2) }
