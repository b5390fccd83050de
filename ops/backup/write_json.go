package backup

import (
	"encoding/base64"
	"strconv"
	"unicode/utf8"

	"github.com/zooctl/zooctl/ops"
)

// appendNode appends the JSON line for a znode. It produces the same output as encoding/json, but much
// faster.
func appendNode(b []byte, n Node) []byte {
	b = appendQuoted(append(b, `{"path":`...), n.Path)
	switch {
	case n.dataToWrite() == nil:
		b = append(b, `,"no_data":true`...)
	case len(n.Data) == 0:
	case utf8.Valid(n.Data):
		b = appendQuoted(append(b, `,"data":`...), n.Data)
	default:
		b = base64.StdEncoding.AppendEncode(append(b, `,"data_b64":"`...), n.Data)
		b = append(b, '"')
	}

	if !isUnrestricted(n.ACL) && len(n.ACL) > 0 {
		open := `,"acl":[`
		for _, e := range n.ACL {
			b = appendQuoted(append(b, open...), ops.FormatACL(e))
			open = ","
		}
		b = append(b, ']')
	}

	if n.Ephemeral {
		b = append(b, `,"ephemeral":true`...)
	}
	if n.Denied {
		b = append(b, `,"denied":true`...)
	}
	if n.Omitted {
		b = append(b, `,"omitted":true`...)
	}
	if n.Sequence != 0 {
		b = strconv.AppendInt(append(b, `,"sequence":`...), n.Sequence, 10)
	}
	if n.Version != 0 {
		b = strconv.AppendInt(append(b, `,"version":`...), n.Version, 10)
	}

	if len(n.ignoredPatterns) > 0 {
		open := `,"ignored":[`
		for _, pattern := range n.ignoredPatterns {
			b = appendQuoted(append(b, open...), pattern)
			open = ","
		}
		b = append(b, ']')
	}

	return append(b, "}\n"...)
}

// shortEscapes maps characters to the second byte of their two-byte JSON escape.
var shortEscapes = [...]byte{'\b': 'b', '\t': 't', '\n': 'n', '\f': 'f', '\r': 'r', '"': '"', '\\': '\\'}

// appendQuoted appends s as a JSON string. s must be valid UTF-8.
func appendQuoted[S string | []byte](b []byte, s S) []byte {
	const hex = "0123456789abcdef"
	b = append(b, '"')
	from := 0 // start of the pending bytes that need no escaping
	for i := range len(s) {
		c := s[i]
		if c >= ' ' && c != '"' && c != '\\' && c&^1 != 0xa8 {
			continue
		}

		to := i
		if c >= 0x80 { // possibly the last byte of U+2028 or U+2029, which are line terminators in JavaScript
			to -= 2
			if to < 0 || s[to] != 0xe2 || s[to+1] != 0x80 {
				continue
			}
		}

		if from < to {
			b = append(b, s[from:to]...)
		}
		from = i + 1
		switch {
		case c >= 0x80:
			b = append(b, '\\', 'u', '2', '0', '2', '8'+c&1)
		case shortEscapes[c] != 0:
			b = append(b, '\\', shortEscapes[c])
		default:
			b = append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}

	return append(append(b, s[from:]...), '"')
}
