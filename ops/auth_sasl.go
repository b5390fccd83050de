package ops

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
)

// SchemeSASL is the scheme of identities that authenticate with SASL DIGEST-MD5.
const SchemeSASL = "sasl"

const (
	// saslURI is the name of the service in Apache ZooKeeper.
	saslURI = "zookeeper/zk-sasl-md5"
	// maxSASLReplyBytes is the maximum size of a server's SASL reply. RFC 2831 limits a challenge to 2048
	// bytes.
	maxSASLReplyBytes = 4 << 10
)

var errSASLRejected = fmt.Errorf("%w: the server refused the SASL user or password", ErrNoAuth)

var errSASLUnsupported = fmt.Errorf("%w: the server offers no SASL DIGEST-MD5: ZooKeeper needs SASL users and, since 3.9.6, "+
	"-Dzookeeper.fips-mode=false; ClickHouse Keeper has only the scheme digest", ErrNoAuth)

var errLoginInterrupted = errtext.New(errClosedByServer, "it closed the connection during the SASL login")

// authenticateDigestMD5 authenticates "user:password" with SASL DIGEST-MD5: the server sends a challenge, the client a
// response, and the server proves that it knows the password too.
func (a *connectAttempt) authenticateDigestMD5(identity string) error {
	user, password, ok := strings.Cut(identity, ":")
	if !ok || user == "" {
		return fmt.Errorf("%w: a SASL secret must have the form USER:PASSWORD", ErrNoAuth)
	}

	challenge, err := a.exchangeSASLToken(nil)
	if errors.Is(err, errSASLRejected) { // no credentials were sent yet, so the server rejected the mechanism itself
		return errSASLUnsupported
	}
	if err != nil {
		return err
	}
	if len(challenge) == 0 {
		return fmt.Errorf("%w: the server has no SASL users", ErrNoAuth)
	}

	response, proof, err := answerDigest(string(challenge), rand.Text(), user, password)
	if err != nil {
		return err
	}
	last, err := a.exchangeSASLToken([]byte(response))
	if err != nil {
		return err
	}

	if got, err := wire.ParseDigest(string(last)); err != nil || got["rspauth"] != proof {
		return fmt.Errorf("%w: the server failed to prove that it knows the SASL password", ErrNoAuth)
	}
	return nil
}

// answerDigest returns the response to a challenge, and the proof that the server must send.
func answerDigest(challenge, cnonce, user, password string) (response, proof string, err error) {
	f, err := wire.ParseDigest(challenge)
	if err != nil {
		return "", "", err
	}
	if f["nonce"] == "" {
		return "", "", fmt.Errorf("%w: the server requires a SASL mechanism other than DIGEST-MD5", ErrNoAuth)
	}

	f = wire.Digest{
		"username": user, "realm": f["realm"], "nonce": f["nonce"], "cnonce": cnonce, "nc": "00000001", "qop": "auth", "digest-uri": saslURI,
	}
	quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	return fmt.Sprintf(`charset=utf-8,username="%s",realm="%s",nonce="%s",cnonce="%s",nc=%s,qop=auth,digest-uri="%s",response=%s`,
		quoted.Replace(user), quoted.Replace(f["realm"]), quoted.Replace(f["nonce"]), cnonce, f["nc"], saslURI, f.Proof("AUTHENTICATE", password)), f.Proof("", password), nil
}

// exchangeSASLToken sends a token and returns the server's token.
func (a *connectAttempt) exchangeSASLToken(token []byte) ([]byte, error) {
	h := wire.RequestHeader{Xid: 1, Op: wire.OpSASL}
	if token == nil {
		token = []byte{}
	}
	if _, err := a.conn.Write(wire.Frame(&h, &wire.SASLToken{Token: token})); err != nil {
		return nil, err
	}

	frame, err := wire.ReadFrame(a.br, maxSASLReplyBytes, nil)
	if errors.Is(err, io.EOF) {
		// Old versions of Apache ZooKeeper reject a login by closing the connection. But if the password has
		// worked before, the server is more probably overloaded or stopping.
		if a.provenSecrets {
			return nil, errLoginInterrupted
		}
		return nil, errSASLRejected
	}
	if err != nil {
		return nil, err
	}

	var reply wire.ReplyHeader
	var next wire.SASLToken
	d := wire.NewDecoder(frame)
	reply.Decode(&d)
	if reply.Err != wire.CodeOK {
		return nil, errSASLRejected
	}

	next.Decode(&d)
	if d.Err() != nil {
		return nil, ErrNotZooKeeper
	}
	return next.Token, nil
}
