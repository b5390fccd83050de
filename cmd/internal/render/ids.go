package render

import (
	"bytes"
	"fmt"
	"strconv"
)

// isIDField reports whether the named JSON field holds a zxid or a session ID.
func isIDField(field []byte) bool {
	switch string(field) {
	case "zxid", "czxid", "mzxid", "pzxid", "after", "ephemeralOwner", "session", "session_id":
		return true
	}
	return false
}

// withHexIDs adds a string field NAME_hex after each zxid and session id in compact JSON. These
// numbers have 64 bits, and jq and JavaScript round them to 53.
func withHexIDs(text []byte) []byte {
	var out []byte
	copied := 0
	for i := 0; i < len(text); i++ {
		if text[i] != '"' {
			continue
		}

		start := i + 1
		for i = start; text[i] != '"'; i++ {
			if text[i] == '\\' {
				i++
			}
		}

		field := text[start:i]
		if !isIDField(field) || !bytes.HasPrefix(text[i:], []byte(`":`)) {
			continue
		}

		end := i + bytes.IndexAny(text[i:], ",}")
		if id, err := strconv.ParseInt(string(text[i+2:end]), 10, 64); err == nil {
			out = append(out, text[copied:end]...)
			out = fmt.Appendf(out, `,"%s_hex":"0x%x"`, field, uint64(id))
			copied = end
		}
	}

	if out == nil {
		return text
	}
	return append(out, text[copied:]...)
}
