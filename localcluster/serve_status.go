package localcluster

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/internal/server/zoocfg"
	"github.com/zooctl/zooctl/internal/zk/serverline"
	"github.com/zooctl/zooctl/ops"
)

// Running is the state of a running server.
type Running struct {
	Address string `json:"address"` // client address
	Host    string `json:"-"`
	Port    int    `json:"-"`
	Mode    string `json:"mode"` // leader, follower, observer or standalone; "" if it does not serve
	Version string `json:"version,omitempty"`
	Zxid    string `json:"zxid,omitempty"`
	Secure  bool   `json:"secure,omitempty"` // the port accepts only TLS connections
}

// ServerStatus queries the embedded or Apache ZooKeeper server that o configures. If the server is
// unreachable, the error is [ErrNotRunning].
func ServerStatus(ctx context.Context, o ServeOptions) (Running, error) {
	text, err := readConfigFile(o.Config)
	if err != nil {
		return Running{}, configFileError(err)
	}

	flags, err := parseProperties(o.Properties)
	if err != nil {
		return Running{}, err
	}
	// Keep only the key store and trust store properties. Others could make parsing fail needlessly: for
	// example, the JAAS file may be unreadable to this user, or configured for Kerberos.
	flags = slices.DeleteFunc(flags, func(p zoocfg.Property) bool {
		key := strings.ToLower(p.Key)
		return !strings.HasPrefix(key, "zookeeper.ssl.") || !strings.Contains(key, "store.")
	})

	zoo, _, err := parseConfig(zoocfg.Input{Name: o.Config, Text: text, Flags: flags, ID: o.ID, Read: readConfigFile})
	if err != nil {
		return Running{}, fmt.Errorf("%w: %w", ErrConfig, err)
	}

	at := zoo.Client
	var secure *ops.TLS
	if at == nil {
		at = zoo.Secure
		if secure, err = statusTLS(o, zoo.TLS); err != nil {
			return Running{}, err
		}
	}

	r := Running{Host: at.Host, Port: at.Port, Secure: secure != nil}
	switch r.Host {
	case "", "0.0.0.0", "::":
		r.Host = "localhost"
	}
	r.Address = joinHostPort(r.Host, r.Port)

	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	text, err = ops.FourLetterWord(ctx, r.Address, secure, "srvr")
	switch {
	case errors.Is(err, ops.ErrNoQuorum):
		return r, nil
	case errors.Is(err, ops.ErrCertificate):
		return r, err
	case err != nil:
		return r, fmt.Errorf("%w: %s", ErrNotRunning, r.Address)
	}

	srvr := serverline.ParseSrvr(text)
	r.Mode = srvr.Mode
	r.Version = srvr.Version
	r.Zxid = srvr.Zxid
	return r, nil
}

// statusTimeout limits the query in ServerStatus. It is longer than probeTimeout because a JVM's first TLS
// handshake is slow.
const statusTimeout = 5 * probeTimeout

// statusTLS returns the TLS settings for querying the secure port. Without client settings, it trusts only
// the server's own certificate, and presents that certificate if client authentication is required.
func statusTLS(o ServeOptions, z zoocfg.TLS) (*ops.TLS, error) {
	if o.ClientTLS != nil {
		if secure, err := o.ClientTLS(); secure != nil || err != nil {
			return secure, err
		}
	}

	store, err := readStore(z.Key)
	if err != nil {
		return nil, err
	}
	cert, err := keystore.Key(store)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}

	secure := &ops.TLS{Roots: []*x509.Certificate{cert.Leaf}, ServerName: "*"}
	if z.Auth == "need" {
		secure.Certificate = &cert
	}
	return secure, nil
}
