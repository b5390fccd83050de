// Package digest recognizes the password hashes in ACL entries of the digest scheme.
package digest

import (
	"encoding/base64"
	"slices"
	"strings"
)

// IsHash reports whether secret, the part of a digest ID after "USER:", is a base64-encoded SHA-1 hash. SHA-1
// is ZooKeeper's default digest algorithm.
func IsHash(secret string) bool { return decodedSize(secret) == 20 }

// MayBeHash is like IsHash but accepts the hash length of any digestAlg setting. It can be wrong, because a
// random password may look like one of the longer hashes.
func MayBeHash(secret string) bool {
	return slices.Contains([]int{20, 28, 32, 48, 64}, decodedSize(secret))
}

// IsHidden reports whether the servers have replaced the hash in a digest ID.
func IsHidden(id string) bool { return strings.HasSuffix(id, ":x") }

// decodedSize returns the number of bytes that text encodes in base64, or 0 if it is not valid base64.
func decodedSize(text string) int {
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return 0
	}
	return len(data)
}
