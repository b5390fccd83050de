package ops

import (
	"context"
	"errors"
	"net"
	"runtime"
	"sync"
	"time"
	"weak"

	"github.com/zooctl/zooctl/internal/auth/kerberos"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Kerberos describes a login with SASL GSSAPI. It holds no secret, only the names of files, which are read
// again for each new ticket. The zero value logs in with the user's ticket cache.
type Kerberos struct {
	Keytab     string `json:",omitempty"` // file of the client's keys; "" uses the ticket cache
	CacheFirst bool   `json:",omitempty"` // use Keytab only if the ticket cache has no valid ticket
	Cache      string `json:",omitempty"` // the ticket cache, as KRB5CCNAME names it; "" is the user's
	Principal  string `json:",omitempty"` // of the client; "" is that of the cache, or the first of the keytab
	Config     string `json:",omitempty"` // krb5.conf, as KRB5_CONFIG names it; "" is the system's

	// Service is the name of the servers' service, to which the host of each server is added, or a whole
	// principal NAME/HOST[@REALM], in which _HOST stands for that host. "" is "zookeeper".
	Service string `json:",omitempty"`
	// ServerRealm is the realm of the servers; "" takes it from Service, from krb5.conf, or from the client.
	ServerRealm string `json:",omitempty"`
	// Canonicalize says whether the host in the servers' principal is the canonical name from the resolver
	// or the name as given. With nil, the name as given is tried first, unless krb5.conf decides.
	Canonicalize *bool `json:",omitempty"`
}

// keytabs has a *kerberos.LastKeytab for each weak pointer to settings, while these exist.
var keytabs sync.Map

// client returns the client for a new session. The sessions with one k share the last good content of the keytab.
func (k *Kerberos) client(warn func(string)) *kerberos.Client {
	if k == nil {
		return nil
	}
	key := weak.Make(k)
	last, found := keytabs.LoadOrStore(key, new(kerberos.LastKeytab))
	if !found {
		runtime.AddCleanup(k, keytabs.Delete, any(key))
	}
	c := kerberos.New(kerberos.Settings(*k))
	c.LastKeytab, c.Warn = last.(*kerberos.LastKeytab), warn //nolint:errcheck // nothing else is stored
	return c
}

var errTwoSASL = errors.New("a session has one SASL identity: give Kerberos or a SASL password")

// fetchTicket gets the ticket for the server of an attempt, within limit. That precedes the connect request, so that
// a slow KDC does not keep a session at a server that cannot use it.
func (a *attempt) fetchTicket(ctx context.Context, client *kerberos.Client, limit time.Duration) (err error) {
	if client == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	a.login, err = client.Prepare(ctx, kerberos.Server{Host: hostOf(a.server), IP: hostOf(a.addr)})
	return kerberosError(err)
}

// logIn authenticates with the prepared ticket.
func (a *attempt) logIn() error {
	return kerberosError(a.login.Run(func(token []byte) ([]byte, error) {
		reply, err := a.exchange(token)
		if errors.Is(err, errSASL) {
			return nil, kerberos.ErrRefused
		}
		return reply, err
	}))
}

// kerberosError makes a failed login match ErrNoServer if another attempt may succeed, and else ErrNoAuth.
func kerberosError(err error) error {
	failed, ok := errors.AsType[*kerberos.Error](err)
	if !ok {
		return err
	}
	kind := ErrNoAuth
	if failed.NoKDC || failed.Retry {
		kind = ErrNoServer
	}
	return errtext.New(errors.Join(kind, failed), "%v", failed)
}

func isKerberos(err error) bool {
	_, ok := errors.AsType[*kerberos.Error](err)
	return ok
}

// renewTickets keeps tickets for all servers until the session ends.
func (c *Conn) renewTickets() {
	var hosts []string
	for _, server := range c.cfg.Servers {
		hosts = append(hosts, hostOf(server))
	}
	c.kerberos.Renew(c.ctx, hosts, func(err error) {
		if c.cfg.OnMessage != nil {
			c.cfg.OnMessage(err.Error() + "; the session stays, but needs a new ticket to reconnect")
		}
	})
}

func hostOf(server string) string {
	host, _, _ := net.SplitHostPort(server) // "" for what cannot be dialled either
	return host
}
