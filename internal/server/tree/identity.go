package tree

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// Identity schemes with special rules.
const (
	superScheme  = "super" // the superuser; never appears in an ACL
	digestScheme = "digest"
)

// normalizeACL removes duplicate entries and replaces each "auth" entry with the client's authenticated
// identities, which are encoded in who. It returns false if the ACL is empty, has an invalid entry, or uses
// "auth" although the client has not authenticated.
func normalizeACL(list []wire.ACL, who []byte, rules Rules) ([]wire.ACL, bool) {
	var kept []wire.ACL
	seen := make(map[wire.ACL]bool)
	add := func(a wire.ACL) {
		if !seen[a] {
			seen[a] = true
			kept = append(kept, a)
		}
	}

	for _, a := range list {
		if a.Scheme != "auth" {
			if !validACLEntry(a, rules) {
				return nil, false
			}
			add(a)
			continue
		}

		a.ID = ""
		if seen[a] { // the ID of an auth entry is ignored
			continue
		}
		seen[a] = true

		authenticated := false
		var ids wire.Identities
		d := wire.NewDecoder(who)
		ids.Decode(&d)
		for _, id := range ids {
			if id.Scheme != "ip" && id.Scheme != superScheme { // ip is not a login, and super is not a valid ACL scheme
				authenticated = true
				add(wire.ACL{Perms: a.Perms, Scheme: id.Scheme, ID: id.ID})
			}
		}
		if !authenticated {
			return nil, false
		}
	}
	return kept, len(kept) > 0
}

// validACLEntry reports whether an entry has a known scheme and a well-formed ID.
func validACLEntry(a wire.ACL, rules Rules) bool {
	switch a.Scheme {
	case "world":
		return a.ID == "anyone"
	case "ip":
		_, ok := parseNetwork(a.ID)
		return ok
	case digestScheme: // user:hash; Apache ZooKeeper ignores trailing colons, because Java's String.split does
		return strings.Count(strings.TrimRight(a.ID, ":"), ":") == 1
	case "sasl":
		return rules&RuleSASL != 0 && isValidSASLName(a.ID)
	case "x509":
		return rules&RuleX509 != 0 && a.ID != ""
	}
	return false
}

// isValidSASLName reports whether id has the form of a Kerberos name, which servers require of every SASL id: a name
// without @, or user[/host]@realm.
func isValidSASLName(id string) bool {
	user, realm, full := strings.Cut(id, "@")
	return !full || (strings.Count(user, "/") <= 1 && !strings.ContainsAny(realm, "@/"))
}

// aclEntryMatches reports whether an entry applies to an identity.
func aclEntryMatches(a wire.ACL, id wire.Identity) bool {
	if a.Scheme != id.Scheme {
		return false
	}
	if a.Scheme != "ip" {
		return a.ID == id.ID
	}
	n, ok := parseNetwork(a.ID)
	addr, err := netip.ParseAddr(id.ID)
	return ok && err == nil && n.Contains(addr.Unmap())
}

// parseNetwork parses an address with an optional prefix length after a slash.
func parseNetwork(s string) (netip.Prefix, bool) {
	host, length, cut := strings.Cut(s, "/")
	addr, err := netip.ParseAddr(host)
	if err != nil || addr.Zone() != "" {
		return netip.Prefix{}, false
	}

	bits := addr.BitLen()
	if cut {
		if bits, err = strconv.Atoi(length); err != nil || bits < 0 || bits > addr.BitLen() {
			return netip.Prefix{}, false
		}
	}
	p, err := addr.Prefix(bits)
	return p, err == nil
}

// userOf returns the part of an id before the first colon.
func userOf(id string) string {
	user, _, _ := strings.Cut(id, ":")
	return user
}
