package target

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/kerberos"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Credentials reads the secrets, keys and certificates that the settings of a target refer to.
type Credentials struct {
	Getenv func(string) string
	Notice func(string)
	// Ask prompts for a secret on the terminal with echo disabled. It is nil if there is no terminal.
	Ask   func(ctx context.Context, prompt string) ([]byte, error)
	Typed TypedSecrets
}

// TypedSecrets remembers the answers to [Credentials.Ask], so that the user types each only once.
type TypedSecrets interface {
	Get(key string) ([]byte, bool)
	Keep(key string, secret []byte)
	Forget(key string)
}

// Config returns the session configuration for t. Each call rereads the credential files, unless
// [Credentials.Pin] was called.
func (cr *Credentials) Config(ctx context.Context, t *Target) (c ops.Config, err error) {
	if t.pinned != nil {
		return *t.pinned, nil
	}

	c = ops.Config{
		Servers:        t.Servers,
		Chroot:         t.Chroot,
		Name:           t.Label(),
		ReadOnly:       t.ReadOnly,
		ConnectTimeout: t.ConnectTimeout,
		SessionTimeout: t.SessionTimeout,
		MaxBuffer:      t.MaxBuffer(),
	}
	if t.localServers != nil {
		session.SetServerCheck(&c, t.checkStillLocal)
	}

	if err := cr.configureACL(ctx, t.settings.DefaultACL, &c); err != nil {
		return c, err
	}
	if c.TLS, err = cr.tlsConfig(ctx, t); err != nil {
		return c, err
	}

	c.Kerberos = KerberosLogin(t.settings.Auth, t.settings.Kerberos)
	if c.Kerberos != nil {
		if err := checkKerberos(t.settings.Auth); err != nil {
			return c, err
		}
	}

	c.Auth, err = cr.identities(ctx, t)
	c.Auth = append(c.Auth, cr.addedIdentities(t)...)
	return c, err
}

// Pin caches the configuration for all later sessions with t. A process calls it before changing directory
// and closing its file descriptors. New connections still pick up rotated credential files through their
// absolute paths.
func (cr *Credentials) Pin(ctx context.Context, t *Target) error {
	c, err := cr.Config(ctx, t)
	if err != nil {
		return err
	}
	if c.Kerberos != nil {
		*c.Kerberos = ops.Kerberos(kerberos.Settings(*c.Kerberos).Absolute())
	}
	t.pinned = &c
	return nil
}

func (cr *Credentials) promptForSecret(ctx context.Context, flag, what string) ([]byte, error) {
	if cr.Ask != nil && flag == "--auth" {
		return cr.Ask(ctx, loginPrompt(what))
	}
	if cr.Ask != nil {
		return cr.Ask(ctx, what+" secret: ")
	}

	hint := errLiteralSecret.Hint
	if flag == "--tls-password" {
		hint = errLiteralPassword.Hint
	}
	return nil, &failure.UsageError{Reason: flag + " " + what + ": there is no terminal to prompt for it", Hint: hint}
}

// loginPrompt returns the prompt for the secret of an authentication scheme.
func loginPrompt(scheme string) string {
	if scheme == "digest" || scheme == "sasl" {
		return scheme + " secret (USER:PASSWORD): "
	}
	return scheme + " secret: "
}
