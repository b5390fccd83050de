// Package jsondiff compares JSON values by field.
package jsondiff

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits on flattening a value. Every field is stored with its full path, so a small but deeply nested value
// could otherwise expand to gigabytes.
const (
	maxDepth   = 100
	maxBytes   = 32 << 20
	fieldBytes = 100 // estimated memory per field, excluding its path and value
)

// Diff returns a line for each removed ("-") and added ("+") field. An empty value has no fields.
//
// ok is false if a value is not a JSON object or array, is ambiguous (for example, has duplicate keys), or is
// too large or too deeply nested. The caller must then compare the bytes.
func Diff(before, after []byte) (lines []string, ok bool) {
	a, ok := fieldsOf(before)
	if !ok {
		return nil, false
	}
	b, ok := fieldsOf(after)
	if !ok {
		return nil, false
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		was, is := a[name], b[name]
		if was != is && was != "" {
			lines = append(lines, "-"+name+" "+was)
		}
		if was != is && is != "" {
			lines = append(lines, "+"+name+" "+is)
		}
	}
	return lines, true
}

// fieldsOf flattens a JSON value into a map from jq-style paths to leaf values.
func fieldsOf(data []byte) (map[string]string, bool) {
	if len(data) == 0 {
		return nil, true
	}
	if !utf8.Valid(data) || !json.Valid(data) {
		return nil, false
	}
	if first := bytes.TrimSpace(data)[0]; first != '{' && first != '[' {
		return nil, false
	}
	l := lister{data: data, in: json.NewDecoder(bytes.NewReader(data)), fields: make(map[string]string)}
	l.in.UseNumber() // avoids rounding to float64
	return l.fields, l.value("", 0)
}

// flattener collects the leaf fields of one JSON value. Its methods return false if the value is ambiguous or
// exceeds a limit.
type lister struct {
	data   []byte
	in     *json.Decoder
	fields map[string]string
	bytes  int
}

func (l *lister) token() (json.Token, bool) {
	from := l.in.InputOffset()
	token, err := l.in.Token()
	if s, ok := token.(string); ok && strings.ContainsRune(s, utf8.RuneError) {
		// The decoder replaces an unpaired surrogate escape with U+FFFD, so different strings could compare
		// as equal. Reject the string if its source may contain such an escape.
		raw := bytes.ToLower(l.data[from:l.in.InputOffset()])
		return token, !bytes.Contains(raw, []byte(`\ud`))
	}
	return token, err == nil
}

func (l *lister) value(path string, depth int) bool {
	l.bytes += fieldBytes + len(path)
	token, ok := l.token()
	if !ok || depth > maxDepth || l.bytes > maxBytes {
		return false
	}
	switch token {
	case json.Delim('{'):
		ok = l.object(path, depth)
	case json.Delim('['):
		ok = l.list(path, depth)
	default:
		l.fields[path] = Encode(token)
		return true
	}
	if ok {
		_, ok = l.token() // the closing bracket
	}
	return ok
}

func (l *lister) object(path string, depth int) bool {
	if !l.in.More() {
		l.fields[cmp.Or(path, ".")] = "{}"
	}
	seen := make(map[string]bool)
	for l.in.More() {
		token, ok := l.token()
		name, _ := token.(string)
		if !ok || seen[name] { // parsers disagree on the value of a repeated name
			return false
		}
		seen[name] = true
		if !l.value(path+selector(name), depth+1) {
			return false
		}
	}
	return true
}

func (l *lister) list(path string, depth int) bool {
	if !l.in.More() {
		l.fields[cmp.Or(path, ".")] = "[]"
	}
	for i := 0; l.in.More(); i++ {
		if !l.value(path+"["+strconv.Itoa(i)+"]", depth+1) {
			return false
		}
	}
	return true
}

// fieldSelector returns the jq-style selector for an object key: .name, or ["name"] if it needs quoting.
func selector(name string) string {
	const plain = "_0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	if name == "" || strings.TrimLeft(name, plain) != "" {
		return "[" + strconv.Quote(name) + "]"
	}
	return "." + name
}

// Encode returns a string, a number, a boolean or null as JSON, without the escapes that only HTML needs.
func Encode(leaf json.Token) string {
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(leaf) // cannot fail for decoded JSON
	return strings.TrimSuffix(b.String(), "\n")
}
