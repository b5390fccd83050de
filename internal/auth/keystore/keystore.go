// Package keystore parses the key stores and trust stores used with Apache ZooKeeper: PEM, PKCS12 and JKS
// (the old format of Java's keytool). For unsupported formats, the error suggests a conversion command.
//
// Length fields are validated before memory is allocated, and the integrity hash of a JKS file is verified.
// Errors never contain a password. The package does not open files.
package keystore

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/hints"
)

// Store is the content of a key store.
type Store struct {
	Name     string // file name, for messages
	KeyName  string // name of a separate PEM key file whose content is appended to Data
	Type     string // PEM, JKS, PKCS12, BCFKS, or "" to detect it
	Password string
	Data     []byte
}

// detectFormat returns "PEM", "JKS" or "PKCS12". Like Java, it distinguishes JKS from PKCS12 by content and
// not by s.Type, because keytool writes PKCS12 even to files named *.jks.
func (s *Store) detectFormat() (string, error) {
	found := ""
	switch {
	case bytes.HasPrefix(s.Data, []byte{0xfe, 0xed, 0xfe, 0xed}):
		found = "JKS"
	case bytes.HasPrefix(s.Data, []byte{0x30}): // a sequence in DER
		found = "PKCS12"
	case bytes.Contains(s.Data, []byte("-----BEGIN ")):
		found = "PEM"
	}

	switch kind := strings.ToUpper(s.Type); kind {
	case "BCFKS":
		return "", s.errorf("BCFKS is not supported: %s, and pass the BCFKS provider to keytool", ConvertHint(s.Name))
	case "", "PEM", "JKS", "PKCS12":
		if found == "" || (kind != "" && (kind == "PEM") != (found == "PEM")) {
			return "", s.errorf("not a %s file", cmp.Or(kind, "PEM, PKCS12 or JKS"))
		}
		return found, nil
	}
	return "", s.errorf("unknown key store type %s", s.Type)
}

// passwordText returns the password as UTF-8. Invalid UTF-8 is decoded as ISO 8859-1, the encoding of Java
// properties files.
func (s *Store) passwordText() string {
	if utf8.ValidString(s.Password) {
		return s.Password
	}
	var b strings.Builder
	for _, c := range []byte(s.Password) {
		b.WriteRune(rune(c))
	}
	return b.String()
}

func (s *Store) errorf(format string, args ...any) error {
	err := fmt.Errorf("%s: "+format, append([]any{s.Name}, args...)...)
	if errors.Is(err, errOldEncryption) || errors.Is(err, errUnsupportedKeyEncryption) {
		return fmt.Errorf("%w: %s", err, ConvertHint(s.Name))
	}
	return err
}

// Key returns the key in a store with its certificate chain.
func Key(s Store) (tls.Certificate, error) { return keyCache.get(s, readKey) }

func readKey(s Store) (tls.Certificate, error) {
	kind, err := s.detectFormat()
	if err != nil {
		return tls.Certificate{}, err
	}

	c, err := map[string]func() (tls.Certificate, error){"PEM": s.pemKey, "JKS": s.jksKey, "PKCS12": s.pkcs12Key}[kind]()
	if err == nil {
		err = checkKeyMatchesCert(&c)
	}
	if err != nil && s.KeyName != "" {
		s.Name += " with " + s.KeyName
	}
	if err != nil {
		return tls.Certificate{}, s.errorf("%w", err)
	}
	return c, nil
}

// checkKeyMatchesCert checks that a key and its certificate belong together.
func checkKeyMatchesCert(c *tls.Certificate) error {
	if len(c.Certificate) == 0 {
		return errors.New("the file contains no certificate")
	}
	leaf, err := x509.ParseCertificate(c.Certificate[0])
	if err != nil {
		return err
	}

	type key interface {
		Public() crypto.PublicKey
	}
	type public interface{ Equal(x crypto.PublicKey) bool }
	privateKey, ok := c.PrivateKey.(key)
	if !ok {
		return errors.New("unsupported private key type")
	}
	if certKey, ok := leaf.PublicKey.(public); !ok || !certKey.Equal(privateKey.Public()) {
		return errors.New("the private key does not match the certificate")
	}

	c.Leaf = leaf
	return nil
}

// CertPool returns the certificates in a store as a pool.
func CertPool(s Store) (*x509.CertPool, error) {
	certs, err := Certificates(s)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool, nil
}

// Certificates returns the trusted certificates in a store, which may also hold a key. In a PEM file, all
// certificates are trusted. In other formats, only those marked by keytool are. PKCS12 files from openssl
// have no marks, so all certificates except the key's own are trusted.
func Certificates(s Store) ([]*x509.Certificate, error) {
	return certificateCache.get(s, readCertificates)
}

func readCertificates(s Store) ([]*x509.Certificate, error) {
	kind, err := s.detectFormat()
	if err != nil {
		return nil, err
	}

	ders, err := map[string]func() ([][]byte, error){"PEM": s.pemTrusted, "JKS": s.jksTrusted, "PKCS12": s.pkcs12Trusted}[kind]()
	if err == nil && len(ders) == 0 {
		err = errors.New("the file contains no certificate")
	}

	var certs []*x509.Certificate
	for _, der := range ders {
		c, bad := x509.ParseCertificate(der)
		if bad != nil {
			err = bad
			break
		}
		certs = append(certs, c)
	}
	if err != nil {
		return nil, s.errorf("%w", err)
	}
	return certs, nil
}

// IsTruncated reports whether the store is a PEM file that ends inside a block. Other formats need no such
// check, because they fail to parse when truncated.
func (s *Store) IsTruncated() bool {
	kind, _ := s.detectFormat() // "" if the data is not a key store
	at := bytes.LastIndex(s.Data, []byte("-----BEGIN "))
	if kind != "PEM" || at < 0 {
		return false
	}
	last, _ := pem.Decode(s.Data[at:])
	return last == nil
}

// pemBlocks returns the certificates of a PEM file, and its key if it has one.
func (s *Store) pemBlocks() (key *pem.Block, certs [][]byte) {
	// Concatenating files leaves byte-order marks in the middle, which would hide the next block.
	rest := bytes.ReplaceAll(s.Data, []byte("\ufeff"), nil)
	for {
		var b *pem.Block
		b, rest = pem.Decode(rest)
		if b == nil {
			return key, certs
		}
		switch {
		case b.Type == "CERTIFICATE":
			certs = append(certs, b.Bytes)
		case strings.HasSuffix(b.Type, "PRIVATE KEY"):
			key = b
		}
	}
}

func (s *Store) pemTrusted() ([][]byte, error) {
	_, certs := s.pemBlocks()
	return certs, nil
}

func (s *Store) pemKey() (tls.Certificate, error) {
	key, certs := s.pemBlocks()
	if key == nil {
		return tls.Certificate{}, errors.New("the file contains no key")
	}

	der, err := s.decryptPEM(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	private, err := parseKey(der)
	if err != nil && key.Type == encryptedKeyPEMType { // a parse error is the only sign of a wrong password
		err = ErrPassword
	}
	return tls.Certificate{Certificate: certs, PrivateKey: private}, err
}

const encryptedKeyPEMType = "ENCRYPTED PRIVATE KEY"

// decryptPEM returns the DER bytes of a PEM key, decrypting them if necessary. It supports openssl's default
// encryption.
func (s *Store) decryptPEM(key *pem.Block) ([]byte, error) {
	if key.Type != encryptedKeyPEMType && key.Headers["Proc-Type"] == "" {
		return key.Bytes, nil
	}

	var encrypted struct {
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte
	}
	var d decoder
	d.decode(key.Bytes, &encrypted)
	plain := d.decryptPBES2(encrypted.Algorithm, encrypted.Data, s.passwordText())
	if d.err != nil {
		return nil, fmt.Errorf("an encrypted private key must use PKCS #8 with AES: %s", encryptAnew.With(hints.File(cmp.Or(s.KeyName, s.Name))))
	}
	return plain, nil
}

// parseKey parses a key in PKCS #8, PKCS #1 or SEC 1.
func parseKey(der []byte) (crypto.PrivateKey, error) {
	if k, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return k, nil
	}
	if k, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return k, nil
	}
	if k, err := x509.ParseECPrivateKey(der); err == nil {
		return k, nil
	}
	return nil, errors.New("unknown private key format")
}
