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
	Keytab     string `json:",omitempty"` // keytab file; if empty, the ticket cache is used
	CacheFirst bool   `json:",omitempty"` // use Keytab only if the ticket cache has no valid ticket
	Cache      string `json:",omitempty"` // ticket cache in KRB5CCNAME syntax; defaults to the user's
	Principal  string `json:",omitempty"` // client principal; defaults to the cache's, or the first in the keytab
	Config     string `json:",omitempty"` // krb5.conf in KRB5_CONFIG syntax; defaults to the system's

	// Service is either a service name, to which each server's host name is appended, or a full principal
	// NAME/HOST[@REALM], in which _HOST stands for that host name. The default is "zookeeper".
	Service string `json:",omitempty"`
	// ServerRealm is the realm of the servers. If it is empty, the realm comes from Service, krb5.conf or the
	// client principal.
	ServerRealm string `json:",omitempty"`
	// Canonicalize selects the host name in a server's principal: the canonical DNS name if true, or the name
	// as given if false. If it is nil and krb5.conf does not specify this, the name as given is tried first.
	Canonicalize *bool `json:",omitempty"`
}

// sharedLogins maps a weak pointer to a Kerberos value to its *kerberos.SharedCredentials. The entry is removed when the
// value is garbage collected.
var sharedLogins sync.Map

// client returns a Kerberos client for a new session. Sessions that use the same k share their tickets, and the
// last good content of the keytab.
func (k *Kerberos) client(ctx context.Context, warn func(string)) *kerberos.Client {
	if k == nil {
		return nil
	}
	key := weak.Make(k)
	shared, found := sharedLogins.LoadOrStore(key, new(kerberos.SharedCredentials))
	if !found {
		runtime.AddCleanup(k, sharedLogins.Delete, any(key))
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // the daemon of a ticket cache may hang
	defer cancel()
	return shared.(*kerberos.SharedCredentials).NewClient(ctx, kerberos.Settings(*k), warn) //nolint:errcheck // the map holds only this type
}

var errMultipleSASLIdentities = errors.New("a session can have only one SASL identity: use either Kerberos or a SASL password")

// fetchKerberosTicket obtains the service ticket for the attempt's server, waiting at most limit. It runs before the
// connect request, so that the session is not stuck, unauthenticated, on a server while the KDC is slow.
func (a *connectAttempt) fetchKerberosTicket(ctx context.Context, client *kerberos.Client, limit time.Duration) (err error) {
	if client == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	a.login, err = client.Prepare(ctx, kerberos.Server{Host: hostOf(a.server), IP: hostOf(a.addr)})
	return kerberosError(err)
}

// authenticateKerberos authenticates with the prepared ticket.
func (a *connectAttempt) authenticateKerberos() error {
	return kerberosError(a.login.Run(func(token []byte) ([]byte, error) {
		reply, err := a.exchangeSASLToken(token)
		if errors.Is(err, errSASLRejected) {
			return nil, kerberos.ErrRefused
		}
		return reply, err
	}))
}

// kerberosError wraps a login failure so that it matches ErrNoServer if a retry may succeed, and ErrNoAuth
// otherwise.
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

func isKerberosError(err error) bool {
	_, ok := errors.AsType[*kerberos.Error](err)
	return ok
}

// renewKerberosTickets keeps the service tickets for all servers valid for the lifetime of the session.
func (c *Conn) renewKerberosTickets() {
	hosts := func() (all []string) {
		for _, server := range c.servers() {
			all = append(all, hostOf(server))
		}
		return all
	}

	c.kerberos.Renew(c.ctx, hosts, func(err error) {
		if c.cfg.OnMessage != nil {
			c.cfg.OnMessage(err.Error() + "; the session remains open, but needs a new ticket to reconnect")
		}
	})
}

func hostOf(server string) string {
	host, _, _ := net.SplitHostPort(server) // a malformed address yields "", and cannot be dialled anyway
	return host
}
