package aclparse

import (
	"net/netip"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// Identity is a SCHEME:ID that selects entries. A digest identity without more than the user stands for all
// passwords of that user.
type Identity struct {
	text   string
	hashed string // the same with the hash of the password that it refers to, or ""
}

// ReadIdentity reads SCHEME:ID. An ACL may hold any text as a hash, so nothing is refused, and a reference to a
// password that cannot be read stands only for itself.
func ReadIdentity(text string, passwords Passwords) Identity {
	id := Identity{text: text}
	if user, where, isDigest := digestParts(text); isDigest && IsReference(where) {
		if password, err := passwords(user, where); err == nil {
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

// Spellings returns the forms in which an ACL may have the identity.
func (id Identity) Spellings() []string {
	if id.hashed == "" {
		return []string{id.text}
	}
	return []string{id.text, id.hashed}
}

// String returns the identity without what may be a password.
func (id Identity) String() string {
	if user, secret, isDigest := digestParts(id.text); isDigest && len(secret) > 1 && !IsReference(secret) && !IsHash(secret) {
		return "digest:" + user + " with that text as its hash"
	}
	return id.text
}

// Is reports whether an entry has exactly this identity.
func (id Identity) Is(e wire.ACL) bool {
	have := e.Scheme + ":" + e.ID
	return have == id.text || have == id.hashed
}

// Selects reports whether an entry has this identity, or is one of its user.
func (id Identity) Selects(e wire.ACL) bool {
	return id.Is(e) || (e.Scheme == "digest" && strings.HasPrefix("digest:"+e.ID, id.text+":"))
}

// InNetwork reports whether an entry is for a network that has the address of an identity such as "ip:10.1.2.3".
func InNetwork(e wire.ACL, identity string) bool {
	address, isIP := strings.CutPrefix(identity, "ip:")
	network, badNetwork := netip.ParsePrefix(e.ID)
	addr, badAddress := netip.ParseAddr(address)
	return isIP && e.Scheme == "ip" && badNetwork == nil && badAddress == nil && network.Contains(addr.Unmap())
}
