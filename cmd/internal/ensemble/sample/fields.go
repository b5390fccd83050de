package sample

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

const (
	// valueBudget is the number of bytes after which no further values are read or decompressed.
	valueBudget = 1 << 20
	// maxValueBytes is the size of the largest value whose fields are completed.
	maxValueBytes = 8 << 20
)

// Values describes the JSON values whose fields are completed.
type Values struct {
	Paths    []string // may be results of [pattern.Anchor]
	Patterns bool     // Paths may contain wildcards
	Encoding string   // for [content.Decode], or "" if the values are not compressed
}

// Fields returns the distinct fields directly below the field parent, or at the top level if parent is "". It includes
// the fields whose key contains dots and starts with the last keys of parent, such as .a."b.c" for .a.b. Each result is
// a full field name, such as .port or .servers[0], followed by a tab and the JSON type of the field.
func (v Values) Fields(ctx context.Context, conn *ops.Conn, parent string) ([]string, error) {
	values, err := v.read(ctx, conn)
	if err != nil {
		return nil, err
	}

	var fields []string
	seen := make(map[string]bool)
	budget := valueBudget
	for _, data := range values {
		if budget <= 0 {
			break
		}

		if v.Encoding != "" {
			// Decoding may expand the value up to its limit before it fails, so a failure uses part of the budget too.
			if data, err = content.Decode(data, v.Encoding); err != nil {
				budget -= valueBudget / 2
				continue
			}
		}
		budget -= len(data)

		for _, field := range fieldsAfter(data, parent) {
			if name, _, _ := strings.Cut(field, "\t"); !seen[name] {
				seen[name] = true
				fields = append(fields, field)
			}
		}
	}
	return fields, nil
}

// read returns some of the values. That of an unreadable znode is empty.
func (v Values) read(ctx context.Context, conn *ops.Conn) ([][]byte, error) {
	paths, err := v.candidates(ctx, conn)
	if err != nil {
		return nil, err
	}

	paths, err = withinBudget(ctx, conn, spread(paths, maxZnodes), valueBudget, func(s ops.Stat) int {
		if s.DataLength > maxValueBytes {
			return 0
		}
		return int(s.DataLength)
	})
	if err != nil {
		return nil, err
	}

	found, err := conn.ReadAll(ctx, paths, ops.Want{Data: true})
	values := make([][]byte, len(found))
	for i, f := range found {
		values[i] = f.Data
	}
	return values, err
}

// candidates returns v.Paths, with the first pattern replaced by some of its matches. The paths after that pattern are
// omitted, so that the number of requests does not grow with the number of patterns.
func (v Values) candidates(ctx context.Context, conn *ops.Conn) ([]string, error) {
	var paths []string
	for _, text := range spread(v.Paths, maxZnodes) {
		path := pattern.Plain(text)
		if ops.CheckPath(path) != nil {
			continue
		}

		if v.Patterns {
			parsed, err := parseWildcards(ctx, conn, text)
			if err != nil {
				return nil, err
			}
			if parsed != nil {
				matches, err := expand(ctx, conn, parsed)
				return append(paths, matches...), err
			}
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// fieldsAfter is like [Values.Fields] for one value.
func fieldsAfter(data []byte, parent string) []string {
	var fields []string
	for _, field := range fieldsBelow(data, parent) {
		fields = append(fields, parent+field)
	}

	for _, spelling := range QuotedSpellings(parent) {
		ancestor, key, _ := SplitField(spelling)
		for _, field := range fieldsBelow(data, ancestor) {
			if strings.HasPrefix(field, key+".") {
				fields = append(fields, ancestor+field)
			}
		}
	}
	return fields
}

// fieldsBelow returns the last name component and the type of each field directly below parent.
func fieldsBelow(data []byte, parent string) []string {
	if len(data) > maxValueBytes || !json.Valid(data) {
		return nil
	}
	if parent == "" {
		return members(data)
	}

	fields := members(lookUp(data, parent))
	if len(fields) == 0 {
		return nil
	}

	// content.Field removes the quotes of a string, so JSON inside a string looks like an object.
	first, _, _ := strings.Cut(fields[0], "\t")
	if lookUp(data, parent+first) == nil {
		return nil
	}
	return fields
}

// lookUp returns the named field of data, or nil if there is none.
func lookUp(data []byte, name string) []byte {
	field, err := content.ParseField(name)
	if err != nil {
		return nil
	}
	value, _ := content.Field(data, field)
	return value
}

// members returns the fields of a JSON object or array in their original order, and nothing for other data.
func members(data []byte) []string {
	dec := json.NewDecoder(bytes.NewReader(data))
	opening, _ := dec.Token()
	isObject := opening == json.Delim('{')
	if !isObject && opening != json.Delim('[') {
		return nil
	}

	var fields []string
	var value json.RawMessage
	for i := 0; dec.More() && i < maxFields; i++ {
		name := "[" + strconv.Itoa(i) + "]"
		if isObject {
			token, _ := dec.Token() // after an error, Decode fails too
			key, _ := token.(string)
			name = "." + quoteKey(key)
		}

		if dec.Decode(&value) != nil {
			return nil
		}
		fields = append(fields, name+"\t"+typeOf(value))
	}
	return fields
}

// maxFields is the number of members of an object or array that are completed.
const maxFields = 100_000

// quoteKey puts key in double quotes if --field would otherwise misread it. In an assignment, a final operator
// character would combine with the equals sign.
func quoteKey(key string) string {
	isSpecial := func(r rune) bool {
		return strings.ContainsRune(`.["=\`, r) || unicode.IsSpace(r) || valuetext.IsControl(r)
	}
	if key != "" && !strings.ContainsFunc(key, isSpecial) && strings.TrimRight(key, "-+*/%|") == key {
		return key
	}

	// Package json would leave DEL, the C1 control characters and the bidirectional controls unescaped.
	var escaped strings.Builder
	for _, r := range key {
		switch {
		case r == '"' || r == '\\':
			escaped.WriteString(`\` + string(r))
		case valuetext.IsControl(r):
			fmt.Fprintf(&escaped, `\u%04x`, r)
		default:
			escaped.WriteRune(r)
		}
	}
	return `"` + escaped.String() + `"`
}

func typeOf(value json.RawMessage) string {
	switch value[0] {
	case '{':
		return "object"
	case '[':
		return "array"
	case '"':
		return "string"
	case 't', 'f':
		return "boolean"
	case 'n':
		return "null"
	}
	return "number"
}

// fieldComponent matches one component of a field name. The component may be incomplete.
var fieldComponent = lazyregexp.New(`\."(\\.?|[^"\\])*"?|\.[^.\[=]*|\["(\\.|[^"\\])*"\]|\[[0-9]*\]?`)

// SplitField splits a partly typed field name before its last component. ok is false if word is not the start of a
// field name, for example because it continues with "=".
func SplitField(word string) (parent, last string, ok bool) {
	components := fieldComponent().FindAllString(word, -1)
	if len(components) > 0 {
		last = components[len(components)-1]
	}
	return strings.TrimSuffix(word, last), last, strings.Join(components, "") == word
}

// QuotedSpellings returns the ways to read the end of a partly typed field name as the start of one quoted key. The
// shortest key comes first: for .a.b, the results are .a."b and ."a.b.
func QuotedSpellings(word string) []string {
	var spellings []string
	for rest := word; ; {
		parent, last, isName := SplitField(rest)
		isUnquotedKey := strings.HasPrefix(last, ".") && !strings.HasPrefix(last, `."`)
		if !isName || !isUnquotedKey {
			return spellings
		}

		spellings = append(spellings, parent+`."`+word[len(parent+"."):])
		rest = parent
	}
}
