// Package encodedurl decodes percent-encoded URLs, which Dubbo stores as znode names and values. The results are
// for display only, and are not escaped for a terminal.
package encodedurl

import (
	"net/url"
	"strings"
)

// Decode percent-decodes text and reports whether the result is a complete URL. A znode name cannot
// contain "://", so a decoded URL cannot be mistaken for the name of another znode.
func Decode(text string) (string, bool) {
	if !strings.Contains(text, "%") || strings.ContainsAny(text, "/: \n\"") {
		return "", false
	}
	plain, err := url.PathUnescape(text)
	return plain, err == nil && strings.Contains(plain, "://")
}

// DecodePath decodes the components of path that are percent-encoded URLs.
func DecodePath(path string) string {
	if !strings.Contains(path, "%") {
		return path
	}

	names := strings.Split(path, "/")
	for i, name := range names {
		if plain, ok := Decode(name); ok {
			names[i] = plain
		}
	}
	return strings.Join(names, "/")
}
