package backup

import (
	"strconv"
	"strings"
)

// appendSimpleYAML is a fast path that encodes a simple znode record exactly as the YAML library would. The
// library takes longer to encode a znode than the servers take to send it. The result is false if the record
// needs the library.
func appendSimpleYAML(b []byte, r record) ([]byte, bool) {
	if r.Path == "" || r.ACL != nil || r.Ignored != nil || r.Denied || r.Omitted || r.ExplicitACLs {
		return nil, false
	}

	for _, field := range [][2]string{{"path: ", r.Path}, {"data: ", string(r.Data)}, {"data_b64: ", string(r.Base64)}} {
		key, value := field[0], field[1]
		switch {
		case value == "":
			continue
		case !isSimpleText(value):
			return nil, false
		case needsQuotes(value):
			value = "'" + strings.ReplaceAll(value, "'", "''") + "'"
		}
		b = append(append(append(b, key...), value...), '\n')
	}

	if r.Null {
		b = append(b, "no_data: true\n"...)
	}
	if r.Ephemeral {
		b = append(b, "ephemeral: true\n"...)
	}
	if r.Sequence != 0 {
		b = append(strconv.AppendInt(append(b, "sequence: "...), r.Sequence, 10), '\n')
	}
	if r.Version != 0 {
		b = append(strconv.AppendInt(append(b, "version: "...), r.Version, 10), '\n')
	}
	return b, true
}

// isSimpleText reports whether s is a line of printable ASCII that YAML cannot mistake for a number, a date
// or a keyword such as null.
func isSimpleText(s string) bool {
	for i := range len(s) {
		if s[i] < ' ' || s[i] > '~' {
			return false
		}
	}
	first := s[0]
	isLetter := (first >= 'a' && first <= 'z') || (first >= 'A' && first <= 'Z')
	return !strings.HasSuffix(s, " ") && (first == '/' || first == '{' || first == '[' || (isLetter && len(s) > len("false")))
}

func needsQuotes(simple string) bool {
	return simple[0] == '{' || simple[0] == '[' || strings.HasSuffix(simple, ":") || strings.Contains(simple, ": ") || strings.Contains(simple, " #")
}
