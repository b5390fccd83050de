package server

import (
	"encoding/json"
	"strings"
)

// jsonObject is a JSON object whose keys keep their order.
type jsonObject []keyValue

// jsonArray is a JSON array.
type jsonArray []any

// appendJSON formats v like Apache ZooKeeper's AdminServer: objects are indented by two spaces, and array
// elements are not split across lines.
func appendJSON(b []byte, v any, depth int) []byte {
	switch v := v.(type) {
	case jsonObject:
		if len(v) == 0 {
			return append(b, "{ }"...)
		}
		for i, f := range v {
			b = append(append(b, []string{"{", ","}[min(i, 1)]...), '\n')
			b = append(b, strings.Repeat("  ", depth+1)...)
			b = append(appendScalar(b, f.key), " : "...)
			b = appendJSON(b, f.value, depth+1)
		}
		return append(append(append(b, '\n'), strings.Repeat("  ", depth)...), '}')
	case jsonArray:
		if len(v) == 0 {
			return append(b, "[ ]"...)
		}
		for i, x := range v {
			b = append(append(b, []string{"[", ","}[min(i, 1)]...), ' ')
			b = appendJSON(b, x, depth)
		}
		return append(b, " ]"...)
	case float64:
		return append(b, formatDouble(v)...)
	}
	return appendScalar(b, v)
}

// appendScalar writes a string, a number, a boolean or nil.
func appendScalar(b []byte, v any) []byte {
	var w strings.Builder
	enc := json.NewEncoder(&w)
	enc.SetEscapeHTML(false)
	if enc.Encode(v) != nil {
		return append(b, "null"...) // not reached: all callers pass encodable values
	}
	return append(b, strings.TrimSuffix(w.String(), "\n")...)
}

// toJSONArray converts a slice to a JSON array.
func toJSONArray[T any](all []T) jsonArray {
	l := make(jsonArray, len(all))
	for i, x := range all {
		l[i] = x
	}
	return l
}
