package server

import (
	"crypto/sha1" //nolint:gosec // ZooKeeper's digest scheme requires SHA-1
	"encoding/base64"
	"net"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

// The authentication schemes.
const (
	schemeIP     = "ip"
	schemeDigest = "digest"
	schemeSASL   = "sasl"
	schemeX509   = "x509"
	schemeSuper  = "super"
)

// rules returns the settings that affect how a write is applied. They are logged with each client write, so
// that all servers get the same result even if their configurations differ.
func (cfg *Config) rules() tree.Rules {
	var r tree.Rules
	for _, x := range []struct {
		on   bool
		rule tree.Rules
	}{
		{cfg.SkipACL, tree.RuleSkipACL}, {cfg.NoTypes, tree.RuleNoTypes}, {cfg.EnforceQuota, tree.RuleHardQuota},
		{cfg.SASLUsers != nil, tree.RuleSASL}, {cfg.Secure != nil, tree.RuleX509},
	} {
		if x.on {
			r |= x.rule
		}
	}
	return r
}

// addressIdentity is the identity that every connection has: its IP address.
func addressIdentity(nc net.Conn) wire.Identities {
	a, ok := nc.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return nil
	}
	return wire.Identities{{Scheme: schemeIP, ID: a.AddrPort().Addr().Unmap().String()}}
}

// identities returns the connection's authenticated identities.
func (c *conn) identities() wire.Identities {
	var ids wire.Identities
	d := wire.NewDecoder(*c.encodedIDs.Load())
	ids.Decode(&d)
	return ids
}

// setIdentities replaces the identities. Only the reader goroutine calls it.
func (c *conn) setIdentities(ids wire.Identities) {
	encodedIDs := ids.Append(nil)
	c.encodedIDs.Store(&encodedIDs)
}

// addIdentities adds identities to the connection. It returns false if they would exceed maxIdentitiesSize.
func (c *conn) addIdentities(more ...wire.Identity) bool {
	ids := c.identities()
	for _, id := range more {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if len(ids.Append(nil)) > maxIdentitiesSize {
		return false
	}
	c.setIdentities(ids)
	return true
}

// handleAuth handles an auth request and reports whether to keep the connection open. It adds an identity to
// the connection, or replies with AuthFailed. The reply may overtake replies to earlier requests. The
// identity applies only to later requests.
func (c *conn) handleAuth(h wire.RequestHeader, d *wire.Decoder) bool {
	var r wire.AuthRequest
	r.Decode(d)
	if d.Err() != nil {
		return false
	}

	ok := false
	switch r.Scheme {
	case schemeIP:
		ok = c.addIdentities(addressIdentity(c.nc)...)
	case schemeDigest:
		ok = c.addIdentities(c.s.digestIdentities(string(r.Auth))...)
	}
	if !ok {
		c.s.stats.authFailed.Add(1)
		c.replyOutOfOrder(wire.ReplyHeader{Xid: h.Xid, Err: wire.CodeAuthFailed}, nil)
		c.out.closeGracefully()
		return false
	}

	c.replyOutOfOrder(wire.ReplyHeader{Xid: h.Xid}, nil)
	return true
}

// digestIdentities returns the identities granted by a user:password pair.
func (s *Server) digestIdentities(pair string) wire.Identities {
	id := wire.Identity{Scheme: schemeDigest, ID: digestOf(pair)}
	if id.ID == s.cfg.SuperDigest {
		return wire.Identities{{Scheme: schemeSuper}, id}
	}
	return wire.Identities{id}
}

// digestOf returns the digest ID (user:hash) for user:password.
func digestOf(pair string) string {
	user, _, _ := strings.Cut(pair, ":")
	sum := sha1.Sum([]byte(pair)) //nolint:gosec // the digest scheme requires SHA-1
	return user + ":" + base64.StdEncoding.EncodeToString(sum[:])
}

// replyOutOfOrder appends a reply that may overtake replies to earlier requests.
func (c *conn) replyOutOfOrder(h wire.ReplyHeader, body wire.Record) {
	frame := wire.Frame(&h)
	if body != nil {
		frame = wire.Frame(&h, body)
	}
	b := c.out.lock()
	c.out.unlock(append(b, frame...))
	c.countSent()
}

// whoAmI lists the identities of the connection: its address, and each login without its password hash.
func (s *Server) whoAmI(a readRequest, _ *wire.Decoder) wire.Code {
	var ids wire.Identities
	d := wire.NewDecoder(a.encodedIDs)
	ids.Decode(&d)
	for i := range ids {
		if ids[i].Scheme == schemeDigest {
			ids[i].ID, _, _ = strings.Cut(ids[i].ID, ":")
		}
	}
	return s.replyOK(a, ids.Append)
}
