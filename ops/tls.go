package ops

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/tcp"
)

// TLS configures encrypted connections.
type TLS struct {
	Roots       []*x509.Certificate // trusted certificates; nil means the system roots
	Certificate *tls.Certificate    // client certificate, or nil

	// ServerName is the name expected in server certificates. It defaults to the dialled host, and "*" accepts any
	// name.
	ServerName string

	Versions []uint16 // allowed versions; defaults to TLS 1.2 and 1.3
	Ciphers  []uint16 // allowed cipher suites; defaults to those of crypto/tls

	// RootsFrom and CertificateFrom optionally name the source files of Roots and Certificate. The files are
	// reread for each connection. While a file is unusable, its last good content is used.
	RootsFrom, CertificateFrom *KeyStore
}

// serializedTLS is the serialized form of TLS, for passing to another process. It contains the client's private
// key.
type serializedTLS struct {
	Roots, Chain               [][]byte
	Key                        []byte
	ServerName                 string
	Versions, Ciphers          []uint16
	RootsFrom, CertificateFrom *KeyStore `json:",omitempty"`
}

// MarshalJSON encodes t so that it can be passed to another process. The output includes the client's private
// key.
func (t *TLS) MarshalJSON() ([]byte, error) {
	s := serializedTLS{ServerName: t.ServerName, Versions: t.Versions, Ciphers: t.Ciphers, RootsFrom: t.RootsFrom, CertificateFrom: t.CertificateFrom}
	for _, c := range t.Roots {
		s.Roots = append(s.Roots, c.Raw)
	}

	if t.Certificate != nil {
		var err error
		s.Chain = t.Certificate.Certificate
		if s.Key, err = x509.MarshalPKCS8PrivateKey(t.Certificate.PrivateKey); err != nil {
			return nil, err
		}
	}
	return json.Marshal(s)
}

// UnmarshalJSON decodes the output of MarshalJSON.
func (t *TLS) UnmarshalJSON(text []byte) error {
	var s serializedTLS
	if err := json.Unmarshal(text, &s); err != nil {
		return err
	}

	*t = TLS{ServerName: s.ServerName, Versions: s.Versions, Ciphers: s.Ciphers, RootsFrom: s.RootsFrom, CertificateFrom: s.CertificateFrom}
	for _, der := range s.Roots {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		t.Roots = append(t.Roots, c)
	}

	if len(s.Chain) == 0 {
		return nil
	}
	key, err := x509.ParsePKCS8PrivateKey(s.Key)
	t.Certificate = &tls.Certificate{Certificate: s.Chain, PrivateKey: key}
	return err
}

// The errors of TLS connections.
var (
	// ErrNoTLS means that the client uses TLS and the server does not.
	ErrNoTLS = errors.New("the server does not use TLS on this port")
	// ErrCertificate means that one side does not accept the certificate of the other.
	ErrCertificate       = errors.New("certificate refused")
	errClientCertificate = fmt.Errorf("%w: the server rejected the client certificate", ErrCertificate)
	errHandshake         = errors.New("it closed the connection during the TLS handshake")
)

// handshake runs the TLS handshake on a connection to server.
func (t *TLS) handshake(ctx context.Context, conn net.Conn, server string) (net.Conn, error) {
	name := t.ServerName
	if name == "" {
		name, _, _ = net.SplitHostPort(server)
		name, _, _ = strings.Cut(name, "%")
	}

	cfg := &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         strings.Trim(name, "*"),
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection verifies the certificate instead, and also accepts common names
		VerifyConnection: func(s tls.ConnectionState) error {
			return cmp.Or(t.verifyServerChain(s.PeerCertificates, name), t.checkCipher(s.CipherSuite))
		},
	}
	if err := t.applyVersionsAndCiphers(cfg); err != nil {
		return nil, err
	}
	if t.Certificate != nil {
		// Always send the certificate. By default, crypto/tls sends it only if its issuer is in the server's
		// list of accepted issuers, and a Java server's list may be incomplete.
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return t.Certificate, nil }
	}

	secure := tls.Client(conn, cfg)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return secure, nil
}

// ServerCertificates returns the certificate chain that a server presents, and the members of t.Roots that
// signed the last certificate in the chain.
func (t *TLS) ServerCertificates(ctx context.Context, server string) (chain, roots []*x509.Certificate, err error) {
	conn, err := dialTCP(ctx, server)
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close()

	secure, err := t.handshake(ctx, conn, server)
	if err != nil {
		return nil, nil, err
	}

	chain = secure.(*tls.Conn).ConnectionState().PeerCertificates //nolint:errcheck // the connection is always a *tls.Conn
	for _, root := range t.Roots {
		if chain[len(chain)-1].CheckSignatureFrom(root) == nil {
			roots = append(roots, root)
		}
	}
	return chain, roots, nil
}

// verifyServerChain verifies a server's certificate chain and host name. Like Java, it falls back to the
// common name if the certificate has no subject alternative names, because keytool creates such certificates
// by default.
func (t *TLS) verifyServerChain(chain []*x509.Certificate, name string) error {
	opts := x509.VerifyOptions{Intermediates: x509.NewCertPool()}
	if t.Roots != nil {
		opts.Roots = x509.NewCertPool()
		for _, c := range t.Roots {
			opts.Roots.AddCert(c)
		}
	}
	for _, c := range chain[1:] {
		opts.Intermediates.AddCert(c)
	}

	leaf := chain[0]
	if _, err := leaf.Verify(opts); err != nil {
		return fmt.Errorf("%w: cannot verify the server certificate: %w", ErrCertificate, err)
	}

	hasNames := len(leaf.DNSNames)+len(leaf.IPAddresses)+len(leaf.URIs)+len(leaf.EmailAddresses) > 0
	if name == "*" || (!hasNames && matchesCommonName(leaf.Subject.CommonName, name)) {
		return nil
	}
	if err := leaf.VerifyHostname(name); err != nil {
		if !hasNames {
			err = fmt.Errorf("the certificate is valid for %q, not %s", leaf.Subject.CommonName, name)
		}
		return fmt.Errorf("%w: cannot verify the server certificate: %w", ErrCertificate, err)
	}
	return nil
}

// matchesCommonName reports whether a certificate's common name matches host. The first label may contain one
// "*", which matches within that label only.
func matchesCommonName(commonName, host string) bool {
	commonName, host = strings.ToLower(commonName), strings.ToLower(host)
	pattern, domain, _ := strings.Cut(commonName, ".")
	prefix, suffix, isWildcard := strings.Cut(pattern, "*")
	if !isWildcard || domain == "" || net.ParseIP(host) != nil {
		return commonName == host
	}
	label, hostDomain, _ := strings.Cut(host, ".")
	rest, hasPrefix := strings.CutPrefix(label, prefix)
	return hostDomain == domain && label != "" && hasPrefix && strings.HasSuffix(rest, suffix)
}

// tlsError translates err into a specific TLS failure, or returns nil if err is unrelated to TLS. It also
// applies after the handshake, because a server may reject the client certificate that late.
func (t *TLS) tlsError(ctx context.Context, addr string, err error) error {
	refused, isNet := errors.AsType[*net.OpError](err)
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case t == nil:
		return nil
	case errors.Is(err, ErrCertificate), errors.Is(err, errTLSNegotiation):
		return err
	case plain:
		return ErrNoTLS
	case isNet && refused.Op == "remote error" && t.isNegotiationAlert(refused.Err):
		return fmt.Errorf("%w (%w)", errTLSNegotiation, refused.Err)
	case isNet && refused.Op == "remote error" && t.Certificate == nil:
		return fmt.Errorf("%w: the server requires a client certificate (%w)", ErrCertificate, refused.Err)
	case isNet && refused.Op == "remote error":
		return fmt.Errorf("%w: %w", errClientCertificate, refused.Err)
	case !isClosedByPeer(err):
		return nil
	case querySrvr(ctx, "", addr, nil) != "":
		return ErrNoTLS
	}
	return errHandshake
}

// isClosedByPeer reports whether err means that the server has closed the connection.
func isClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || tcp.IsReset(err)
}
