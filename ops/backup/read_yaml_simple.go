package backup

import (
	"bytes"
	"slices"
	"strings"
)

// simpleMarker is what the YAML library gets to parse instead of a simple record. It is a valid document, but no valid
// record.
const simpleMarker = "_"

// skipSimpleRecord is a fast path for the records that make up most of a large export. The library takes longer to parse
// a znode than the servers take to create it.
//
// It must be called at the start of a document. If that is a simple record, it queues the record in y.simple, and
// returns a marker with as many lines. Otherwise it returns nil. Either way, it leaves the lines that it has not
// replaced in y.unread.
func (y *yamlLineChecker) skipSimpleRecord() []byte {
	var r record
	var keys []string
	for {
		line, _ := y.in.ReadBytes('\n') // an error recurs with the next read
		y.unread = append(y.unread, line)
		if string(line) == "---\n" && r.Path != "" {
			break
		}

		text, isComplete := strings.CutSuffix(string(line), "\n")
		key, value, _ := strings.Cut(text, ": ")
		if !isComplete || slices.Contains(keys, key) || len(value) > maxSimpleBytes || !r.setSimpleField(key, value) {
			return nil
		}
		keys = append(keys, key)
	}

	y.simple = append(y.simple, r)
	y.unread = slices.Delete(y.unread, 0, len(keys))
	return append([]byte(simpleMarker), bytes.Repeat([]byte("\n"), len(keys))...)
}

// maxSimpleBytes keeps a simple record far below the limits that [yamlLineChecker.checkLine] enforces.
const maxSimpleBytes = 64 << 10

// setSimpleField sets a field of r as the library would. It returns false if the field or its value needs the library.
func (r *record) setSimpleField(key, value string) (ok bool) {
	if strings.ContainsFunc(value, func(c rune) bool { return c < ' ' || c > '~' }) {
		return false
	}

	switch key {
	case "path":
		r.Path, ok = parseSimpleScalar(value)
	case "data":
		value, ok = parseSimpleScalar(value)
		r.Data = text(value)
	case "acl":
		r.ACL, ok = parseSimpleList(value)
	case "no_data":
		r.Null, ok = true, value == "true"
	case "explicit_acls":
		r.ExplicitACLs, ok = true, value == "true"
	}
	return ok
}

// parseSimpleScalar parses printable ASCII that is either quoted without escapes, or plain without any YAML syntax.
func parseSimpleScalar(s string) (string, bool) {
	if s == "" {
		return "", false
	}

	first := s[0]
	if first == '\'' || first == '"' {
		inner, isClosed := strings.CutSuffix(s[1:], s[:1])
		return inner, isClosed && !strings.Contains(inner, s[:1]) && !strings.Contains(inner, `\`)
	}

	isWord := first == '/' || (first >= 'a' && first <= 'z') || (first >= 'A' && first <= 'Z')
	return s, isWord && !needsQuotes(s) && !strings.HasSuffix(s, " ") && !strings.EqualFold(s, "null")
}

// parseSimpleList parses a list of the form ['a', 'b'].
func parseSimpleList(s string) ([]string, bool) {
	s, isOpened := strings.CutPrefix(s, "['")
	s, isClosed := strings.CutSuffix(s, "']")
	items := strings.Split(s, "', '")
	return items, isOpened && isClosed && !slices.ContainsFunc(items, func(item string) bool { return strings.Contains(item, "'") })
}
