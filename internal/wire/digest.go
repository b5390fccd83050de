package wire

import (
	"crypto/md5" //nolint:gosec // DIGEST-MD5 requires MD5
	"encoding/hex"
	"errors"
	"strings"
)

// Digest holds the name=value directives of a SASL DIGEST-MD5 message (RFC 2831).
type Digest map[string]string

var errDigest = errors.New("malformed DIGEST-MD5 message")

// ParseDigest parses comma-separated name=value and name="value" pairs. Inside quotes, a backslash escapes
// the next character. Duplicate names are an error.
func ParseDigest(s string) (Digest, error) {
	f := make(Digest)
	for s = strings.TrimLeft(s, " \t,"); s != ""; s = strings.TrimLeft(s, " \t,") {
		name, rest, ok := strings.Cut(s, "=")
		name = strings.TrimSpace(name)
		if _, twice := f[name]; !ok || name == "" || twice {
			return nil, errDigest
		}

		if !strings.HasPrefix(rest, `"`) {
			f[name], s, _ = strings.Cut(rest, ",")
			f[name] = strings.TrimSpace(f[name])
			continue
		}

		var value strings.Builder
		i := 1
		for ; i < len(rest) && rest[i] != '"'; i++ {
			if rest[i] == '\\' {
				i++
			}
			if i < len(rest) {
				value.WriteByte(rest[i])
			}
		}
		if i >= len(rest) {
			return nil, errDigest
		}
		f[name], s = value.String(), rest[i+1:]
	}
	return f, nil
}

// Proof returns the hash by which one side shows that it knows the password. The verb is
// "AUTHENTICATE" for the client and "" for the server.
func (d Digest) Proof(verb, password string) string {
	sum := func(s string) [md5.Size]byte { return md5.Sum([]byte(s)) } //nolint:gosec // DIGEST-MD5 requires MD5
	text := func(h [md5.Size]byte) string { return hex.EncodeToString(h[:]) }
	first := sum(latin1(d["username"]) + ":" + latin1(d["realm"]) + ":" + latin1(password))
	a1 := string(first[:]) + ":" + d["nonce"] + ":" + d["cnonce"]
	if d["authzid"] != "" {
		a1 += ":" + d["authzid"]
	}
	a2 := verb + ":" + d["digest-uri"]
	return text(sum(text(sum(a1)) + ":" + d["nonce"] + ":" + d["nc"] + ":" + d["cnonce"] + ":auth:" + text(sum(a2))))
}

// latin1 converts s to ISO 8859-1 if all its characters can be represented, as RFC 2831 requires.
func latin1(s string) string {
	b := make([]byte, 0, len(s))
	for _, r := range s {
		if r > 0xff {
			return s
		}
		b = append(b, byte(r))
	}
	return string(b)
}
