package target

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/ops"
)

// errLiteralPassword rejects a password on the command line, where every local user can read it. The message
// does not echo the password.
var errLiteralPassword = &failure.UsageError{
	Reason: "--tls-password: secrets are not accepted on the command line",
	Hint:   "use @FILE or env:VAR, or omit the flag to be prompted on a terminal",
}

// UsesTLS reports whether connections are encrypted. An explicit "tls" setting takes precedence. Otherwise,
// setting a CA, certificate, key, server name, version list or cipher list enables TLS.
func UsesTLS(t config.TLS) bool {
	if t.On != nil {
		return *t.On
	}
	return t.CA != "" || t.Cert != "" || t.Key != "" || t.Name != "" || t.Versions != "" || t.Ciphers != ""
}

// CheckTLS validates the TLS settings without reading any files.
func CheckTLS(t config.TLS) error {
	_, err := tlsWithoutFiles(t)
	return err
}

// tlsWithoutFiles validates t and returns a TLS configuration with only the server name, versions and cipher
// suites. It does not load certificates or keys.
func tlsWithoutFiles(t config.TLS) (*ops.TLS, error) {
	if t.Password != "" && !aclparse.IsSecretReference(t.Password) {
		return nil, errLiteralPassword
	}
	if t.CAPassword != "" && !aclparse.IsSecretReference(t.CAPassword) {
		return nil, &failure.UsageError{Reason: "--tls-ca-password: secrets are not accepted on the command line", Hint: errLiteralPassword.Hint}
	}

	versions, err := javaconf.ClientTLSVersions(t.Versions)
	if err != nil {
		return nil, &failure.UsageError{Reason: "--tls-versions: " + err.Error()}
	}
	ciphers, err := javaconf.ClientCiphers(t.Ciphers)
	if err != nil {
		return nil, &failure.UsageError{Reason: "--tls-ciphers: " + err.Error()}
	}

	return &ops.TLS{ServerName: t.Name, Versions: versions, Ciphers: ciphers}, nil
}

// tlsConfig loads t's certificates and key. It returns nil if TLS is off.
func (cr *Credentials) tlsConfig(ctx context.Context, t *Target) (*ops.TLS, error) {
	if !UsesTLS(t.settings.TLS) {
		return nil, nil
	}
	c, err := tlsWithoutFiles(t.settings.TLS)
	if err != nil {
		return nil, err
	}

	if t.settings.CA != "" {
		err := cr.openStore(ctx, t, "--tls-ca", t.settings.CA, func(s keystore.Store, passwordFile string) (err error) {
			c.RootsFrom = rereadableStore(s, passwordFile)
			c.Roots, err = keystore.Certificates(s)
			return err
		})
		if err != nil {
			return nil, err
		}
	}

	if t.settings.Cert == "" {
		return c, nil
	}
	var key []byte
	if t.settings.Key != "" {
		if key, err = readSmallFile(t.settings.Key); err != nil {
			return nil, &failure.Failure{Op: "--tls-key", Path: t.settings.Key, Err: err}
		}
	}

	return c, cr.openStore(ctx, t, "--tls-cert", t.settings.Cert, func(s keystore.Store, passwordFile string) error {
		s.KeyName = t.settings.Key
		c.CertificateFrom = rereadableStore(s, passwordFile)

		// A separate key is PEM text, which must start on a new line even if the certificate file lacks a final
		// newline. Without such a key, the store may be binary, and a newline would corrupt it.
		if key != nil {
			s.Data = append(append(s.Data, '\n'), key...)
		}

		cert, err := keystore.Key(s)
		c.Certificate = &cert
		return err
	})
}

// openStore reads a key store. It prompts for the password if one is needed and none is configured.
func (cr *Credentials) openStore(ctx context.Context, t *Target, flag, file string, read func(s keystore.Store, passwordFile string) error) error {
	data, err := readSmallFile(file)
	if err != nil {
		return &failure.Failure{Op: flag, Path: file, Err: err}
	}

	s := keystore.Store{Name: file, Data: data}
	passwordFlag, ref := "--tls-password", t.settings.Password
	if flag == "--tls-ca" && t.settings.CAPassword != "" {
		passwordFlag, ref = "--tls-ca-password", t.settings.CAPassword //nolint:gosec // the name of a flag
	}
	if ref != "" {
		password, err := cr.readSecret(ctx, passwordFlag, ref, "", "")
		if err != nil {
			return err
		}
		s.Password = string(password)
	}

	err = read(s, referencedFile(ref))
	if errors.Is(err, keystore.ErrPassword) && ref == "" {
		typed := fmt.Sprint("tls ", file)
		password, failed := cr.readSecret(ctx, "--tls-password", "", file, typed)
		if failed != nil {
			return failed
		}
		s.Password = string(password)
		if err = read(s, ""); err != nil {
			cr.Typed.Forget(typed)
		}
	}

	if errors.Is(err, keystore.ErrPassword) && flag == "--tls-ca" && t.settings.CAPassword == "" {
		return &failure.Failure{Op: flag, Err: &failure.UsageError{Reason: err.Error(), Hint: "use --tls-ca-password if the trust store has a different password"}}
	}
	if err != nil {
		return &failure.Failure{Op: flag, Err: &failure.UsageError{Reason: err.Error()}}
	}
	return nil
}
