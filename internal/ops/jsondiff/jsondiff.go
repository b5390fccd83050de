// Package jsondiff compares JSON values by field.
package jsondiff

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"maps"
	"slices"
	"strconv"
	"strings"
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

	// IsValid rejects repeated names and unpaired surrogates, on whose meaning parsers disagree.
	value := jsontext.Value(data)
	if !value.IsValid() || (value.Kind() != '{' && value.Kind() != '[') {
		return nil, false
	}

	f := flattener{in: jsontext.NewDecoder(bytes.NewReader(data)), fields: make(map[string]string)}
	return f.fields, f.readValue("")
}

// flattener collects the leaf fields of one valid JSON value.
type flattener struct {
	in         *jsontext.Decoder
	fields     map[string]string
	memoryUsed int
}

// readValue reads the value at path. It returns false if that exceeds a limit.
func (f *flattener) readValue(path string) bool {
	f.memoryUsed += fieldOverheadBytes + len(path)
	if f.in.StackDepth() > maxDepth || f.memoryUsed > maxBytes {
		return false
	}

	token, _ := f.in.ReadToken() // the value is valid
	kind := token.Kind()
	switch {
	case kind == '"':
		f.fields[path] = EncodeScalar(token.String())
		return true
	case kind != '{' && kind != '[':
		f.fields[path] = token.String() // a number keeps all its digits
		return true
	}

	n := 0
	for ; f.in.PeekKind() != '}' && f.in.PeekKind() != ']'; n++ {
		selector := "[" + strconv.Itoa(n) + "]"
		if kind == '{' {
			name, _ := f.in.ReadToken()
			selector = fieldSelector(name.String())
		}
		if !f.readValue(path + selector) {
			return false
		}
	}

	end, _ := f.in.ReadToken()
	if n == 0 {
		f.fields[cmp.Or(path, ".")] = kind.String() + end.String()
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
