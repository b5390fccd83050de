package watch

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Diff describes the changes from one value to another, with a line for each removed ("-") or added ("+")
// item: fields if both values are JSON, otherwise lines. For binary data it reports only the sizes.
func Diff(before, after []byte) []string {
	if bytes.Equal(before, after) {
		return nil
	}
	if a, b, ok := fieldsOf(before, after); ok {
		return byField(a, b)
	}
	if !utf8.Valid(before) || !utf8.Valid(after) {
		return []string{fmt.Sprintf("-%d bytes", len(before)), fmt.Sprintf("+%d bytes", len(after))}
	}
	return byLine(lines(before), lines(after))
}

// fieldsOf returns the fields of two values if both are JSON objects or lists.
func fieldsOf(before, after []byte) (a, b map[string]string, ok bool) {
	var both [2]map[string]string
	for i, text := range [][]byte{before, after} {
		if len(text) == 0 {
			continue
		}
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber() // keeps the exact numbers
		var v any
		if d.Decode(&v) != nil || d.More() {
			return nil, nil, false
		}
		switch v.(type) {
		case map[string]any, []any:
		default:
			return nil, nil, false
		}
		both[i] = make(map[string]string)
		flatten(both[i], "", v)
	}
	return both[0], both[1], true
}

// flatten adds every leaf of v under its path in the syntax of jq.
func flatten(all map[string]string, path string, v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, part := range v {
			key := "." + name
			if strings.ContainsFunc(name, func(r rune) bool {
				return r != '_' && !('0' <= r && r <= '9') && !('a' <= r && r <= 'z') && !('A' <= r && r <= 'Z')
			}) || name == "" {
				key = "[" + strconv.Quote(name) + "]"
			}
			flatten(all, path+key, part)
		}
		if len(v) > 0 {
			return
		}
	case []any:
		for i, part := range v {
			flatten(all, fmt.Sprintf("%s[%d]", path, i), part)
		}
		if len(v) > 0 {
			return
		}
	}
	var b strings.Builder
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v) // cannot fail for decoded JSON
	if path == "" {
		path = "."
	}
	all[path] = strings.TrimSuffix(b.String(), "\n")
}

func byField(a, b map[string]string) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	var all []string
	for _, name := range slices.Compact(names) {
		was, had := a[name]
		is, has := b[name]
		if had && (!has || was != is) {
			all = append(all, "-"+name+" "+was)
		}
		if has && (!had || was != is) {
			all = append(all, "+"+name+" "+is)
		}
	}
	return all
}

func lines(text []byte) []string {
	if len(text) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

// maxCells limits the table for comparing lines. For longer values, everything between the first and the last
// difference is reported as changed.
const maxCells = 1 << 20

func byLine(a, b []string) []string {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	if len(a)*len(b) > maxCells {
		return slices.Concat(marked("-", a), marked("+", b))
	}
	// common[i][j] is the length of the longest common subsequence of a[i:] and b[j:].
	common := make([][]int32, len(a)+1)
	for i := range common {
		common[i] = make([]int32, len(b)+1)
	}
	for i := len(a) - 1; i >= 0; i-- {
		for j := len(b) - 1; j >= 0; j-- {
			if a[i] == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			} else {
				common[i][j] = max(common[i+1][j], common[i][j+1])
			}
		}
	}
	var all []string
	for i, j := 0, 0; i < len(a) || j < len(b); {
		switch {
		case i < len(a) && j < len(b) && a[i] == b[j]:
			i, j = i+1, j+1
		case j == len(b) || i < len(a) && common[i+1][j] >= common[i][j+1]:
			all = append(all, "-"+a[i])
			i++
		default:
			all = append(all, "+"+b[j])
			j++
		}
	}
	return all
}

func marked(mark string, all []string) []string {
	out := make([]string, len(all))
	for i, l := range all {
		out[i] = mark + l
	}
	return out
}
