package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"

	"github.com/zooctl/zooctl/internal/input"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/plaintext"
)

// errLiteral refuses a secret on a command line, where every user of the
// machine can read it. The message does not repeat it.
var errLiteral = &UsageError{
	Reason: "--auth: a secret has no place on a command line",
	Hint:   "give SCHEME:@FILE, SCHEME:env:VAR, or SCHEME alone to be asked for it",
}

// checkAuth refuses a value of --auth that holds the secret itself.
func checkAuth(value string) error {
	scheme, where, ok := strings.Cut(value, ":")
	switch {
	case scheme == "":
		return &UsageError{Reason: "--auth: the scheme is missing", Hint: errLiteral.Hint}
	case scheme == schemeKerberos && ok && (!strings.HasPrefix(where, "@") || where == "@"):
		return &UsageError{Reason: "--auth: want kerberos for the ticket cache, or kerberos:@KEYTAB"}
	case ok && !isReference(where):
		return errLiteral
	}
	return nil
}

// isReference reports whether where names the place of a secret: @FILE or env:VAR.
func isReference(where string) bool {
	return strings.HasPrefix(where, "@") || strings.HasPrefix(where, "env:")
}

// splitIdentities splits the identities in ZOOCTL_AUTH, which have commas between them. A comma in the
// name of a file stays.
func splitIdentities(value string) []string {
	var all []string
	for part := range strings.SplitSeq(value, ",") {
		_, where, _ := strings.Cut(part, ":")
		if len(all) == 0 || isReference(where) || part == schemeKerberos {
			all = append(all, part)
		} else {
			all[len(all)-1] += "," + part
		}
	}
	return all
}

// identities reads the secrets that --auth or the context refers to.
func (a *App) identities(ctx context.Context, t *Target) ([]ops.Auth, error) {
	var all []ops.Auth
	for i, value := range t.access.Auth {
		if err := checkAuth(value); err != nil {
			return nil, err
		}
		scheme, where, _ := strings.Cut(value, ":")
		if scheme == schemeKerberos {
			continue
		}
		data, err := a.secret(ctx, "--auth", where, scheme, fmt.Sprint(t, t.access.Auth[:i+1]))
		if err == nil && (scheme == "digest" || scheme == "sasl") {
			err = checkPassword("--auth", where, data)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, ops.Auth{Scheme: scheme, Data: data})
	}
	return all, nil
}

// secret reads the secret that the value of a flag refers to: @FILE, env:VAR, or nothing to ask for
// it. A typed secret is asked for once and kept under the key which.
func (a *App) secret(ctx context.Context, flag, where, what, which string) ([]byte, error) {
	if file, ok := strings.CutPrefix(where, "@"); ok {
		data, err := secretFile(flag, file)
		if len(bytes.TrimSpace(data)) < len(data) {
			a.Notice(flag + " " + where + ": the secret begins or ends with a blank, which counts as part of it")
		}
		return data, err
	}
	if name, ok := strings.CutPrefix(where, "env:"); ok {
		data := []byte(a.Shell.Getenv(name))
		if len(data) == 0 {
			return nil, &UsageError{Reason: flag + ": the variable " + name + " is not set"}
		}
		return data, nil
	}
	if typed, ok := a.Shell.TypedSecrets()[which]; ok {
		return typed, nil
	}
	data, err := a.ask(ctx, flag, what)
	if err == nil {
		a.Shell.keepSecret(which, data)
	}
	return data, err
}

// Password reads the password of a digest identity from where: @FILE, env:VAR, or "" to ask for it. The
// secret may be the one that --auth takes, USER:PASSWORD.
func (a *App) Password(ctx context.Context, user, where string) (string, error) {
	data, err := a.secret(ctx, "digest", where, user, "password of "+user)
	if err == nil {
		err = checkPassword("digest", where, data)
	}
	return strings.TrimPrefix(string(data), user+":"), err
}

// checkPassword refuses a secret that would silently become another identity: servers accept any digest.
func checkPassword(flag, where string, data []byte) error {
	switch {
	case len(data) == 0 && where != "":
		return &UsageError{Reason: flag + " " + where + ": the file holds no secret"}
	case bytes.IndexByte(data, 0) >= 0:
		return &UsageError{Reason: flag + " " + where + ": the secret contains a NUL", Hint: "save it as UTF-8"}
	}
	return nil
}

// secretFile reads a secret from a file, without what editors add. The password of a key store may be empty.
func secretFile(flag, name string) ([]byte, error) {
	data, err := smallFile(name)
	if err != nil {
		return nil, &Failure{Op: flag, Path: name, Err: err}
	}
	return plaintext.Secret(data), nil
}

// smallFile reads a file of a secret, a key or certificates.
func smallFile(name string) ([]byte, error) {
	data, err := plaintext.ReadFile(name, 1<<20)
	if errors.Is(err, plaintext.ErrTooLarge) {
		return nil, &UsageError{Reason: err.Error()}
	}
	return data, Unreadable(err)
}

// TypedSecrets returns the secrets that were typed, by the identity they belong to.
func (s *ShellState) TypedSecrets() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.Secrets)
}

// forgetSecret drops a typed secret, so that the user is asked again.
func (s *ShellState) forgetSecret(which string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.Secrets, which)
}

func (s *ShellState) keepSecret(which string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Secrets == nil {
		s.Secrets = make(map[string][]byte)
	}
	s.Secrets[which] = data
}

// ask asks for a secret on the terminal, without showing what is typed.
func (a *App) ask(ctx context.Context, flag, what string) ([]byte, error) {
	hint := errLiteral.Hint
	if flag == "--tls-password" {
		hint = errLiteralPassword.Hint
	}
	in, ok := a.In.(*os.File)
	if !ok || !a.Answerable {
		return nil, &UsageError{Reason: flag + " " + what + ": there is no terminal to ask on", Hint: hint}
	}
	defer fmt.Fprintln(a.Err)
	secret, err := input.Password(ctx, in, func() { fmt.Fprintf(a.Err, "%s secret: ", what) })
	return []byte(secret), err
}
