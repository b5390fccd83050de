package localcluster

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// The TLS files of servers and clients. client.pem and server.pem contain a certificate and its key.
const (
	caFile     = "ca.pem"
	serverFile = "server.pem"
	clientFile = "client.pem"
)

// certificateValidity is the lifetime of the generated certificates. It is longer than any test cluster will
// exist.
const certificateValidity = 10 * 365 * 24 * time.Hour

// tlsDir returns the directory of the TLS files.
func tlsDir(dir string) string { return filepath.Join(dir, "tls") }

// ensureCertificates creates a certificate authority, a server certificate for hosts, and a client certificate in dir.
// It keeps existing files if they are valid for the first host.
func ensureCertificates(dir string, hosts []string) error {
	if hasCertificateFor(dir, hosts) {
		return nil
	}

	if err := os.Remove(filepath.Join(dir, caFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	authority := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "zooctl cluster"}, // not advice: this is a certificate name rather than a suggested command
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
	}
	caKey, ca, err := issueCertificate(authority, authority, nil)
	if err != nil {
		return err
	}

	ips := []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}
	for _, host := range hosts {
		if host != loopback {
			ips = append(ips, net.ParseIP(host))
		}
	}

	for name, c := range map[string]*x509.Certificate{
		serverFile: {
			Subject:     pkix.Name{CommonName: "localhost"},
			DNSNames:    []string{"localhost"},
			IPAddresses: ips,
			ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
			KeyUsage:    x509.KeyUsageDigitalSignature,
		},
		clientFile: {Subject: pkix.Name{CommonName: "client"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, KeyUsage: x509.KeyUsageDigitalSignature},
	} {
		key, cert, err := issueCertificate(c, authority, caKey)
		if err != nil {
			return err
		}
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return err
		}
		if err := atomicfile.WriteNoFollow(filepath.Join(dir, name), append(cert, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...)); err != nil {
			return err
		}
	}

	// The CA file is written last, so that an interrupted call leaves none and is redone.
	return atomicfile.WriteNoFollow(filepath.Join(dir, caFile), ca)
}

// hasCertificateFor reports whether the TLS files exist and the server certificate covers hosts[0], the
// address announced to clients. That can become false when the cluster moves to another address.
func hasCertificateFor(dir string, hosts []string) bool {
	cfg, err := loadTLS(dir, serverFile)
	return err == nil && cfg.Certificates[0].Leaf.VerifyHostname(hosts[0]) == nil
}

// issueCertificate generates a key and a PEM certificate for it, signed by parentKey. If parentKey is nil, the
// certificate is self-signed.
func issueCertificate(c, parent *x509.Certificate, parentKey *ecdsa.PrivateKey) (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if parentKey == nil {
		parentKey = key
	}

	if c.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120)); err != nil {
		return nil, nil, err
	}
	c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(certificateValidity)
	der, err := x509.CreateCertificate(rand.Reader, c, parent, key.Public(), parentKey)
	return key, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}

// loadTLS loads the CA and certFile, which is serverFile or clientFile. Client certificates are optional;
// servers use them as identities.
func loadTLS(dir, certFile string) (*tls.Config, error) {
	cert, err := tls.LoadX509KeyPair(filepath.Join(dir, certFile), filepath.Join(dir, certFile))
	if err != nil {
		return nil, err
	}

	ca, err := os.ReadFile(filepath.Join(dir, caFile))
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("%s has no certificate", filepath.Join(dir, caFile))
	}

	return &tls.Config{
		MinVersion:   tls.VersionTLS12,
		Certificates: []tls.Certificate{cert},
		RootCAs:      pool,
		ClientCAs:    pool,
		ClientAuth:   tls.VerifyClientCertIfGiven,
	}, nil
}

// ClientTLS returns the TLS configuration for clients of [Status.Secure].
func (c *Cluster) ClientTLS() (*tls.Config, error) { return loadTLS(tlsDir(c.dir), clientFile) }
