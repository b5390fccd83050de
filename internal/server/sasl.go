package server

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// Parameters for SASL DIGEST-MD5 (RFC 2831), as implemented by Java and Apache ZooKeeper. The exchange
// consists of a challenge, the client's response, and a proof that the server also knows the password.
const (
	saslService      = "zookeeper"
	saslRealm        = "zk-sasl-md5"
	maxSASLTokenSize = 4 << 10 // maximum response size in bytes, from RFC 2831
)

var errSASL = errors.New("SASL: not authenticated")

// saslExchange is the state of a connection's SASL authentication. Only the goroutine that reads from the
// connection uses it.
type saslExchange struct {
	nonce string // challenge nonce; "" until the challenge is sent
	done  bool
}

// saslStep replies to one SASL token. If authentication fails, it sends an error and closes the connection,
// unless SASL is optional. Without SASL users it replies with an empty token, like an Apache server whose
// JAAS file has no Server section.
func (c *conn) saslStep(h wire.RequestHeader, d *wire.Decoder) bool {
	var r wire.SASLToken
	r.Decode(d)
	if d.Err() != nil {
		return false
	}

	if c.s.cfg.SASLUsers == nil {
		c.replyOutOfOrder(wire.ReplyHeader{Xid: h.Xid}, &wire.SASLToken{})
		return true
	}

	token, user, err := c.sasl.step(r.Token, c.s.cfg.SASLUsers)
	if err == nil && user != "" && !c.addIdentities(c.s.cfg.saslIdentities(user)...) {
		err = errSASL
	}
	if err != nil {
		c.s.stats.authFailed.Add(1)
		c.s.refusals.Log(c.nc.RemoteAddr(), err)
		if c.s.cfg.SASLOptional {
			c.replyOutOfOrder(wire.ReplyHeader{Xid: h.Xid}, &wire.SASLToken{})
			return true
		}
		c.replyOutOfOrder(wire.ReplyHeader{Xid: h.Xid, Err: wire.CodeAuthFailed}, &wire.SASLToken{})
		c.out.closeGracefully()
		return false
	}

	c.replyOutOfOrder(wire.ReplyHeader{Xid: h.Xid}, &wire.SASLToken{Token: token})
	return true
}

// saslIdentities returns the identities of an authenticated user.
func (cfg *Config) saslIdentities(user string) wire.Identities {
	ids := wire.Identities{{Scheme: schemeSASL, ID: user}}
	if slices.Contains(cfg.SASLSupers, user) {
		ids = append(ids, wire.Identity{Scheme: schemeSuper})
	}
	return ids
}

// step processes a token from the client and returns the server's reply token. users maps user names to
// passwords. user is empty until authentication has succeeded.
func (e *saslExchange) step(token []byte, users map[string]string) (next []byte, user string, err error) {
	switch {
	case e.done || len(token) > maxSASLTokenSize:
		return nil, "", errSASL
	case e.nonce == "":
		var b [24]byte
		_, _ = rand.Read(b[:]) // crypto/rand.Read never returns an error
		e.nonce = base64.StdEncoding.EncodeToString(b[:])
		return fmt.Appendf(nil, `realm="%s",nonce="%s",charset=utf-8,algorithm=md5-sess`, saslRealm, e.nonce), "", nil
	}

	e.done = true
	f, err := wire.ParseDigest(string(token))
	if err != nil {
		return nil, "", fmt.Errorf("%w: %w", errSASL, err)
	}

	password, known := users[f["username"]]
	good := known && f["nonce"] == e.nonce && f["nc"] == "00000001" && f["realm"] == saslRealm && f["cnonce"] != "" &&
		(f["qop"] == "" || f["qop"] == "auth") && (f["authzid"] == "" || f["authzid"] == f["username"]) &&
		strings.HasPrefix(f["digest-uri"], saslService+"/")
	want := f.Proof("AUTHENTICATE", password)
	if subtle.ConstantTimeCompare([]byte(want), []byte(f["response"])) != 1 || !good {
		return nil, "", fmt.Errorf("%w: user %q", errSASL, f["username"])
	}

	return []byte("rspauth=" + f.Proof("", password)), f["username"], nil
}
