package ops

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// credentials holds the TLS settings and the secrets used for one connection.
type credentials struct {
	tls     *TLS
	secrets map[string][]byte // keyed by Auth.File
}

// identities returns a copy of ids in which file-based secrets are replaced by those in c.
func (c credentials) identities(ids []Auth) []Auth {
	ids = slices.Clone(ids)
	for i, id := range ids {
		if secret, found := c.secrets[id.File]; found {
			ids[i].Data = secret
		}
	}
	return ids
}

func (c credentials) hasSameSecrets(other credentials) bool {
	return maps.EqualFunc(c.secrets, other.secrets, bytes.Equal)
}

func (c credentials) certificate() []byte {
	if c.tls == nil || c.tls.Certificate == nil {
		return nil
	}
	return bytes.Join(c.tls.Certificate.Certificate, nil)
}

// credentialReloader rereads credential files for each connection, so that they can be rotated. It outlives a
// session, because a file may be half-written at the moment the next session is opened.
type credentialReloader struct {
	mu       sync.Mutex
	lastGood credentials       // the last good content of each file
	accepted credentials       // used by the last successful connection
	problems map[string]string // last problem reported for each file
}

// reloaders caches *credentialReloader values, keyed by a hash of the file names and their initial content.
var reloaders sync.Map

// reloaderFor returns the reloader for the given credentials. Callers with the same files and initial content
// share one reloader.
func reloaderFor(secure *TLS, ids []Auth) *credentialReloader {
	first := credentials{tls: secure, secrets: make(map[string][]byte)}
	for _, id := range ids {
		if id.File != "" {
			first.secrets[id.File] = id.Data
		}
	}

	r := &credentialReloader{lastGood: first, accepted: first, problems: make(map[string]string)}
	if len(first.secrets) == 0 && !secure.hasFiles() {
		return r
	}

	key := sha256.New()
	fmt.Fprintf(key, "%q", first.secrets)
	if secure != nil {
		fmt.Fprintln(key, secure.RootsFrom, secure.CertificateFrom, secure.ServerName, secure.Versions, secure.Ciphers)
		key.Write(first.certificate())
		for _, root := range secure.Roots {
			key.Write(root.Raw)
		}
	}

	shared, _ := reloaders.LoadOrStore(string(key.Sum(nil)), r)
	return shared.(*credentialReloader) //nolint:errcheck // the map holds only this type
}

func (t *TLS) hasFiles() bool { return t != nil && (t.RootsFrom != nil || t.CertificateFrom != nil) }

// read rereads the files. For an unusable file it keeps the last good content. It calls warn, which may be
// nil, once for each problem.
func (r *credentialReloader) read(warn func(string)) credentials {
	r.mu.Lock()
	c := credentials{r.lastGood.tls, maps.Clone(r.lastGood.secrets)}
	r.mu.Unlock()

	for file, previous := range c.secrets {
		if secret, err := readSecret(file, previous); r.isUsable(file, err, "secret", warn) {
			c.secrets[file] = secret
		}
	}

	if c.tls.hasFiles() {
		c.tls = new(*c.tls)
		if store := c.tls.RootsFrom; store != nil {
			if roots, err := store.readRoots(c.tls.Roots); r.isUsable("trust "+store.File, err, "trusted certificates", warn) {
				c.tls.Roots = roots
			}
		}
		if store := c.tls.CertificateFrom; store != nil {
			if cert, err := store.readCertificate(); r.isUsable(store.File, err, "certificate", warn) {
				c.tls.Certificate = cert
			}
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastGood = c
	return c
}

// isUsable reports whether err is nil. It warns about err unless that would repeat the file's last warning.
func (r *credentialReloader) isUsable(file string, err error, what string, warn func(string)) bool {
	if warn == nil {
		return err == nil
	}

	problem := ""
	if err != nil {
		problem = fmt.Sprintf("%v; continuing with the previous %s", err, what)
	}

	r.mu.Lock()
	isNew := problem != r.problems[file]
	r.problems[file] = problem
	r.mu.Unlock()

	if isNew && err != nil {
		warn(problem)
	}
	return err == nil
}

// recordAccepted records that a server has opened a session with c.
func (r *credentialReloader) recordAccepted(c credentials) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.accepted = c
}

func (r *credentialReloader) lastAccepted() credentials {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.accepted
}

// fallback returns the last accepted credentials if err shows that a server rejected newer ones. It never
// rolls back the trusted certificates, because a removed issuer must not be trusted again.
func (r *credentialReloader) fallback(refused credentials, err error) (old credentials, found bool) {
	old = r.lastAccepted()
	switch {
	case errors.Is(err, errSASLRejected) && !old.hasSameSecrets(refused):
		return credentials{refused.tls, old.secrets}, true
	case isClientCertRejection(err) && !bytes.Equal(old.certificate(), refused.certificate()) && !isCertExpired(old.tls.Certificate):
		secure := *refused.tls
		secure.Certificate = old.tls.Certificate
		return credentials{&secure, refused.secrets}, true
	}
	return old, false
}

// isClientCertRejection reports whether err may mean that the server rejected the client certificate. Some
// servers close the connection without a TLS alert.
func isClientCertRejection(err error) bool {
	return errors.Is(err, errClientCertificate) || errors.Is(err, errHandshake)
}

func isCertExpired(cert *tls.Certificate) bool {
	return cert != nil && cert.Leaf != nil && time.Now().After(cert.Leaf.NotAfter)
}

// annotateError adds the name of the credential file that probably caused err.
func (c credentials) annotateError(err error) error {
	if c.tls == nil {
		return err
	}
	if _, isUnknown := errors.AsType[x509.UnknownAuthorityError](err); isUnknown && c.tls.RootsFrom != nil {
		return fmt.Errorf("%w; its issuer is not in %s", err, c.tls.RootsFrom.File)
	}

	where := ""
	if c.tls.CertificateFrom != nil {
		where = " in " + c.tls.CertificateFrom.File
	}

	refused := isClientCertRejection(err) || errors.Is(err, errClosedByServer) || errors.Is(err, errConnectionLimit)
	switch {
	case refused && isCertExpired(c.tls.Certificate):
		return fmt.Errorf("%w%s, which expired at %s", errClientCertificate, where, c.tls.Certificate.Leaf.NotAfter.Format(time.RFC3339))
	case errors.Is(err, errClientCertificate) && where != "":
		return fmt.Errorf("%w; the certificate is%s", err, where)
	}
	return err
}
