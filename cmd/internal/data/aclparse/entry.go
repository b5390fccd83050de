// Package aclparse parses ACL entries and identities from the command line. All commands and flags use it, so
// they accept the same syntax and never silently store a plaintext password in place of its hash.
package aclparse

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/ops"
)

// IsSecretReference reports whether text is a reference to a secret: @FILE or env:VAR.
func IsSecretReference(text string) bool {
	return strings.HasPrefix(text, "@") || strings.HasPrefix(text, "env:")
}

// PasswordError reports a digest entry whose secret is neither a hash nor a reference, and so is probably a
// plaintext password.
type PasswordError struct{ User string }

func (*PasswordError) Error() string { return "passwords are not accepted on the command line" }

// Hint lists the accepted ways to supply a password.
func (e *PasswordError) Hint() string {
	return fmt.Sprintf("use digest:%[1]s:@FILE or digest:%[1]s:env:VAR, or digest:%[1]s alone to be prompted for the password", e.User)
}

// ErrInvalidEntry reports an entry that parses but is unusable, because of an invalid ID or invalid
// permissions. It wraps [ops.ErrInvalidACL].
var ErrInvalidEntry = errtext.New(ops.ErrInvalidACL, "invalid ACL entry")

// Parse parses one ACL entry. A password reference in a digest entry is left for [HashPassword] to resolve.
func Parse(text string) (wire.ACL, error) {
	e, err := parseFields(text)
	user, secret, _ := strings.Cut(e.ID, ":")
	isInvalidInAddress := func(r rune) bool { return !strings.ContainsRune("0123456789abcdefABCDEF.:/", r) }

	switch {
	case err != nil:
		return e, err
	case e.Scheme == "world" && e.ID != "anyone":
		return e, errtext.New(ErrInvalidEntry, "invalid ACL: %q: expected world:anyone:PERMISSIONS, such as world:anyone:r", text)
	case e.Scheme == "ip" && (e.ID == "" || strings.ContainsFunc(e.ID, isInvalidInAddress)):
		return e, errtext.New(ErrInvalidEntry, "invalid ACL: %q: expected ip:ADDRESS:PERMISSIONS, with no host name or brackets, such as ip:10.0.0.0/8:r", text)
	case hasMistypedPerms(e, text):
		return e, errtext.New(ErrInvalidEntry, "invalid ACL: %q: permissions are letters from cdrwa, such as :cdrwa for all of them", text)
	case e.Scheme != "digest" || digest.IsHash(secret):
	case user == "":
		return e, errors.New("the digest ACL entry has no user name")
	case secret != "" && !IsSecretReference(secret):
		return e, &PasswordError{user}
	}
	return e, nil
}

// parseFields is like [ops.ParseACL], but also reads an entry that grants nothing, which is printed with a
// trailing colon. It discards the ID of an auth entry, which servers ignore and which may hold a password.
func parseFields(text string) (wire.ACL, error) {
	e, err := ops.ParseACL(text)
	if e.Scheme == "auth" {
		e.ID = ""
		return e, err
	}

	id, endsWithColon := strings.CutSuffix(e.ID, ":")
	if err != nil || !endsWithColon || id == "" || hasPerms(e, text) {
		return e, err
	}
	_, addrErr := netip.ParseAddr(e.ID)
	_, secret, _ := strings.Cut(id, ":")
	colonIsInID := (e.Scheme == "ip" && addrErr == nil) || (e.Scheme == "digest" && !digest.MayBeHash(secret))
	if !colonIsInID {
		e.ID, e.Perms = id, 0
	}
	return e, nil
}

// hasPerms reports whether text, from which e was parsed, has a permissions field.
func hasPerms(e wire.ACL, text string) bool { return text != e.Scheme+":"+e.ID }

// AuthID returns the ID of an auth entry as it was typed, or "" for another scheme. Parsing discards that ID
// because it may be a password, so use the result only to detect mistakes.
func AuthID(text string) string {
	id, isAuth := strings.CutPrefix(text, "auth:")
	if !isAuth {
		return ""
	}

	colon := strings.LastIndexByte(id, ':')
	lastField := id[colon+1:]
	endsWithPerms := colon >= 0 && lastField != "" && strings.Trim(lastField, "cdrwa") == ""
	if endsWithPerms {
		return id[:colon]
	}
	return id
}

// PasswordFunc returns a user's password. It reads passwordRef, which is @FILE or env:VAR, or prompts if
// passwordRef is empty.
type PasswordFunc func(user, passwordRef string) (string, error)

// HashPassword resolves and hashes the password of an entry returned by [Parse], giving the form that servers
// store.
func HashPassword(e wire.ACL, passwords PasswordFunc) (wire.ACL, error) {
	user, passwordRef, _ := strings.Cut(e.ID, ":")
	if e.Scheme != "digest" || digest.IsHash(passwordRef) {
		return e, nil
	}
	password, err := passwords(user, passwordRef)
	e.ID = ops.DigestID(user, password)
	return e, err
}

// ParseAndHash parses one ACL entry and hashes its password, if it has one.
func ParseAndHash(text string, passwords PasswordFunc) (wire.ACL, error) {
	e, err := Parse(text)
	if err != nil {
		return e, err
	}
	return HashPassword(e, passwords)
}
