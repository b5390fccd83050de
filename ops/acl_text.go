package ops

import (
	"crypto/sha1" //nolint:gosec // ZooKeeper's digest scheme requires SHA-1
	"encoding/base64"
	"fmt"
	"net/netip"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// permLetters maps letters to permissions, in the order in which ZooKeeper's own tools print them.
var permLetters = []struct {
	letter byte
	perm   wire.Perm
}{{'c', wire.PermCreate}, {'d', wire.PermDelete}, {'r', wire.PermRead}, {'w', wire.PermWrite}, {'a', wire.PermAdmin}}

// FormatPerms writes permissions as letters: "cdrwa" is all of them.
func FormatPerms(perms Perm) string {
	var b []byte
	for _, p := range permLetters {
		if perms&p.perm != 0 {
			b = append(b, p.letter)
		}
	}
	return string(b)
}

// parsePerms parses permission letters. It returns 0 if s contains any other character.
func parsePerms(s string) wire.Perm {
	var perms wire.Perm
letters:
	for i := range len(s) {
		for _, p := range permLetters {
			if s[i] == p.letter {
				perms |= p.perm
				continue letters
			}
		}
		return 0
	}
	return perms
}

// FormatACL formats an ACL entry, for example as "world:anyone:cdrwa".
func FormatACL(e ACL) string { return e.Scheme + ":" + e.ID + ":" + FormatPerms(e.Perms) }

// ParseACL parses the output of [FormatACL]. If the permissions are omitted, the entry grants all
// permissions.
func ParseACL(s string) (ACL, error) {
	scheme, id, ok := strings.Cut(s, ":")
	if !ok || scheme == "" {
		return wire.ACL{}, fmt.Errorf("%w: %q is not SCHEME:ID:PERMISSIONS", ErrInvalidACL, s)
	}

	e := wire.ACL{Scheme: scheme, ID: id, Perms: wire.PermAll}
	i := strings.LastIndexByte(id, ':')
	if i < 0 {
		return e, nil
	}

	perms := parsePerms(id[i+1:])
	if scheme == "ip" && isIPOrCIDR(id) {
		if perms != 0 && isIPOrCIDR(id[:i]) {
			return wire.ACL{}, fmt.Errorf("%w: %q is ambiguous, because its last part could be address digits or permissions: append the permissions, as in %s:cdrwa", ErrInvalidACL, s, s)
		}
		return e, nil
	}
	if perms != 0 {
		e.ID, e.Perms = id[:i], perms
	}
	return e, nil
}

// ParseFormattedACL is like [ParseACL] for an entry that is expected to end with its permissions. It
// therefore also accepts an empty permission list, and entries such as "ip:::1:a", whose permissions could be
// the last group of an IPv6 address.
func ParseFormattedACL(s string) (ACL, error) {
	scheme, rest, _ := strings.Cut(s, ":")
	if i := strings.LastIndexByte(rest, ':'); scheme != "" && i >= 0 {
		id, letters := rest[:i], rest[i+1:]
		if perms := parsePerms(letters); letters == "" || (perms != 0 && isIPOrCIDR(id)) {
			return wire.ACL{Scheme: scheme, ID: id, Perms: perms}, nil
		}
	}
	return ParseACL(s)
}

func isIPOrCIDR(s string) bool {
	if _, err := netip.ParseAddr(s); err == nil {
		return true
	}
	_, err := netip.ParsePrefix(s)
	return err == nil
}

// DigestID returns the id of a digest identity in an ACL: the user and the hash of the password.
func DigestID(user, password string) string {
	sum := sha1.Sum([]byte(user + ":" + password)) //nolint:gosec // ZooKeeper's digest scheme requires SHA-1
	return user + ":" + base64.StdEncoding.EncodeToString(sum[:])
}
