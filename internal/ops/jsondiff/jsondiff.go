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
	maxDepth           = 100
	maxBytes           = 32 << 20
	fieldOverheadBytes = 100 // estimated memory per field, excluding its path and value
)

// Diff returns a line for each removed ("-") and added ("+") field. An empty value has no fields.
//
// ok is false if a value is not a JSON object or array, is ambiguous (for example, has duplicate keys), or is
// too large or too deeply nested. The caller must then compare the bytes.
func Diff(before, after []byte) (lines []string, ok bool) {
	a, ok := flatten(before)
	if !ok {
		return nil, false
	}
	b, ok := flatten(after)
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

// flatten flattens a JSON value into a map from jq-style paths to leaf values.
func flatten(data []byte) (map[string]string, bool) {
	if len(data) == 0 {
		return nil, true
	}
	if !utf8.Valid(data) || !json.Valid(data) {
		return nil, false
	}
	if first := bytes.TrimSpace(data)[0]; first != '{' && first != '[' {
		return nil, false
	}

	l := flattener{data: data, in: json.NewDecoder(bytes.NewReader(data)), fields: make(map[string]string)}
	l.in.UseNumber() // avoids rounding to float64
	return l.fields, l.readValue("", 0)
}

// flattener collects the leaf fields of one JSON value. Its methods return false if the value is ambiguous or
// exceeds a limit.
type flattener struct {
	data       []byte
	in         *json.Decoder
	fields     map[string]string
	memoryUsed int
}

func (f *flattener) nextToken() (json.Token, bool) {
	from := f.in.InputOffset()
	token, err := f.in.Token()
	if s, ok := token.(string); ok && strings.ContainsRune(s, utf8.RuneError) {
		// The decoder replaces an unpaired surrogate escape with U+FFFD, so different strings could compare
		// as equal. Reject the string if its source may contain such an escape.
		raw := bytes.ToLower(f.data[from:f.in.InputOffset()])
		return token, !bytes.Contains(raw, []byte(`\ud`))
	}
	return token, err == nil
}

func (f *flattener) readValue(path string, depth int) bool {
	f.memoryUsed += fieldOverheadBytes + len(path)
	token, ok := f.nextToken()
	if !ok || depth > maxDepth || f.memoryUsed > maxBytes {
		return false
	}

	switch token {
	case json.Delim('{'):
		ok = f.readObject(path, depth)
	case json.Delim('['):
		ok = f.readArray(path, depth)
	default:
		f.fields[path] = EncodeScalar(token)
		return true
	}

	if ok {
		_, ok = f.nextToken() // the closing bracket
	}
	return ok
}

func (f *flattener) readObject(path string, depth int) bool {
	if !f.in.More() {
		f.fields[cmp.Or(path, ".")] = "{}"
	}

	seen := make(map[string]bool)
	for f.in.More() {
		token, ok := f.nextToken()
		name, _ := token.(string)
		if !ok || seen[name] { // parsers disagree on the value of a repeated name
			return false
		}
		seen[name] = true
		if !f.readValue(path+fieldSelector(name), depth+1) {
			return false
		}
	}
	return true
}

func (f *flattener) readArray(path string, depth int) bool {
	if !f.in.More() {
		f.fields[cmp.Or(path, ".")] = "[]"
	}
	for i := 0; f.in.More(); i++ {
		if !f.readValue(path+"["+strconv.Itoa(i)+"]", depth+1) {
			return false
		}
	}
	return true
}

// fieldSelector returns the jq-style selector for an object key: .name, or ["name"] if it needs quoting.
func fieldSelector(name string) string {
	const plain = "_0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	if name == "" || strings.TrimLeft(name, plain) != "" {
		return "[" + strconv.Quote(name) + "]"
	}
	return "." + name
}

// EncodeScalar returns a string, a number, a boolean or null as JSON, without the escapes that only HTML needs.
func EncodeScalar(leaf json.Token) string {
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(leaf) // cannot fail for decoded JSON
	return strings.TrimSuffix(b.String(), "\n")
}
