package aclparse

import (
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/ops"
)

// Identity is a SCHEME:ID that selects ACL entries. The form digest:USER matches that user with any password.
type Identity struct {
	text   string
	hashed string // text with its password reference replaced by the hash, or ""
}

// ParseIdentity parses SCHEME:ID. It rejects nothing, because an ACL may store any text as a hash. A password
// reference that cannot be resolved is matched literally.
func ParseIdentity(text string, passwords PasswordFunc) Identity {
	// Parsed auth entries have no ID, and messages must not repeat a password from one.
	if AuthID(text) != "" {
		return Identity{text: "auth:"}
	}

	id := Identity{text: text}
	if user, passwordRef, isDigest := digestParts(text); isDigest && IsSecretReference(passwordRef) {
		if password, err := passwords(user, passwordRef); err == nil {
			id.hashed = "digest:" + ops.DigestID(user, password)
		}
	}
	return id
}

func digestParts(text string) (user, secret string, isDigest bool) {
	id, isDigest := strings.CutPrefix(text, "digest:")
	user, secret, _ = strings.Cut(id, ":")
	return user, secret, isDigest
}

// StoredForms returns the strings under which the identity may appear in an ACL: the text as given, and the
// hashed form if there is one.
func (id Identity) StoredForms() []string {
	if id.hashed == "" {
		return []string{id.text}
	}
	return []string{id.text, id.hashed}
}

// String returns the identity with any possible password redacted.
func (id Identity) String() string {
	if user, secret, isDigest := digestParts(id.text); isDigest && len(secret) > 1 && !IsSecretReference(secret) && !digest.IsHash(secret) {
		return "digest:" + user + " with that text as its hash"
	}
	return id.text
}

// MatchesExactly reports whether an entry has exactly this identity.
func (id Identity) MatchesExactly(e wire.ACL) bool {
	have := e.Scheme + ":" + e.ID
	return have == id.text || have == id.hashed
}

// Matches reports whether e has this identity or, for digest:USER, belongs to that user.
func (id Identity) Matches(e wire.ACL) bool {
	return id.MatchesExactly(e) || (e.Scheme == "digest" && strings.HasPrefix("digest:"+e.ID, id.text+":"))
}

// IsCoveredBy is like Matches, but also accepts an ip entry whose network contains the identity's address.
func (id Identity) IsCoveredBy(e wire.ACL) bool {
	scheme, name, _ := strings.Cut(id.text, ":")
	return id.Matches(e) || ops.ACLNames(e, wire.Identity{Scheme: scheme, ID: name})
}
