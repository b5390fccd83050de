package cli

import (
	"strings"

	"github.com/zooctl/zooctl/internal/lazyregexp"
)

// secretFlag finds the values of flags about secrets in a line, also in one that cannot be split into
// words.
var secretFlag = lazyregexp.New(`--(auth|tls-password|tls-ca-password)(?:=|\s+)(\S+)`)

// secretWords matches the words that precede a secret in zkCli.sh and similar tools, and SCHEME:USER:PASSWORD.
var secretWords = lazyregexp.New(`(?i)\baddauth\b|\b(?:digest|sasl|super):[^\s:@]+:[^\s:]+(?:\s|['"]|$)`)

var unquoted = strings.NewReplacer("'", "", `"`, "", `\`, "")

// HoldsSecret reports whether a typed line has a secret in it, whether or not the line is
// refused for it.
func HoldsSecret(line string) bool {
	for _, m := range secretFlag().FindAllStringSubmatch(line, -1) {
		value := unquoted.Replace(m[2])
		if (m[1] == "auth" && checkAuth(value) != nil) || (m[1] != "auth" && !isReference(value)) {
			return true
		}
	}
	for _, found := range secretWords().FindAllString(line, -1) {
		if checkAuth(strings.TrimSpace(unquoted.Replace(found))) != nil || !strings.Contains(found, ":") {
			return true
		}
	}
	return false
}
