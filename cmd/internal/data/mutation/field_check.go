package mutation

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/shellquote"
)

// TypeChangeError reports that a bare value would change the JSON type of a field. It wraps [content.ErrBadField].
type TypeChangeError struct {
	Field    string // the field whose type would change; it may be a parent of the assigned field
	Old, New string // the types, such as "a string"

	// NeedsQuotes is true if the field keeps its type when the value is quoted.
	NeedsQuotes bool
}

func (e *TypeChangeError) Error() string {
	return fmt.Sprintf("%s would change from %s to %s; the znode is unchanged", e.Field, e.Old, e.New)
}

func (e *TypeChangeError) Unwrap() error { return content.ErrBadField }

// CheckField looks for missing quotes in the arguments of a call to [content.SetField].
//
// It fails if field would create nested objects beside an existing key that contains dots, unless quotes in typed
// separate the parts of that key. typed is the field as the user wrote it. CheckField returns a [TypeChangeError]
// if a field that is not null would change its JSON type, unless value is a JSON string, array, object or null.
func CheckField(data []byte, field content.FieldPath, typed, value string) error {
	keys := field.Keys()
	if quoted, ok := QuoteSplitKey(data, field, typed); ok {
		return fmt.Errorf("%w %s: %s", content.ErrBadField, fieldName(keys...), SplitKeyAdvice(quoted+"=VALUE"))
	}

	newType := impliedType(value)
	if newType == "" || !json.Valid(data) {
		return nil
	}

	// The value may have megabytes, so only the keys on the way to the field are decoded.
	old := gjson.ParseBytes(data)
	for i, key := range keys {
		switch {
		case old.IsObject(), old.IsArray():
			old = memberOf(old, key)
		case old.Type == gjson.Null, i == 0:
			return nil
		default:
			return &TypeChangeError{Field: fieldName(keys[:i]...), Old: typeOf(old), New: "an object"}
		}
	}

	if old.Type == gjson.Null || newType == typeOf(old) {
		return nil
	}
	return &TypeChangeError{Field: fieldName(keys...), Old: typeOf(old), New: newType, NeedsQuotes: old.Type == gjson.String}
}

// memberOf returns the member of an object or the element of an array that key names, or else null. Like most parsers,
// it takes the last occurrence of a repeated key.
func memberOf(parent gjson.Result, key string) (member gjson.Result) {
	if n, err := strconv.Atoi(key); err == nil && parent.IsArray() {
		key = strconv.Itoa(n) // without leading zeros
	}

	for name, value := range parent.ForEach {
		if name.String() == key {
			member = value
		}
	}
	return member
}

// QuoteSplitKey reports whether field is missing from data because its name splits an existing key at the key's dots.
// If so, it returns the name with that key quoted. typed is the field as the user wrote it.
func QuoteSplitKey(data []byte, field content.FieldPath, typed string) (quoted string, ok bool) {
	keys := field.Keys()
	firstMissing := 0
	for firstMissing < len(keys)-1 && hasField(data, fieldName(keys[:firstMissing+1]...)) {
		firstMissing++
	}

	parent := fieldName(keys[:firstMissing]...)
	for end := len(keys); end > firstMissing+1; end-- {
		dotted := strings.Join(keys[firstMissing:end], ".")
		name := parent + fieldName(dotted)
		if strings.Contains(typed, dotted) && hasField(data, name) {
			return name + fieldName(keys[end:]...), true
		}
	}
	return "", false
}

// SplitKeyAdvice tells the user to pass argument, which contains a result of [QuoteSplitKey].
func SplitKeyAdvice(argument string) string {
	return "the dots belong to an existing key, so quote that key, as in " + shellquote.Quote(argument)
}

// hasField reports whether data contains the named field. It does not decode data, which may be large.
func hasField(data []byte, name string) bool {
	field, err := content.ParseField(name)
	if err == nil {
		_, err = content.Field(data, field)
	}
	return err == nil
}

// impliedType returns the type that SetField gives a bare value. It returns "" if the value's syntax shows which
// type the user wants.
func impliedType(value string) string {
	if !json.Valid([]byte(value)) {
		return "a string"
	}
	if v := gjson.Parse(value); v.Type == gjson.Number || v.IsBool() {
		return typeOf(v)
	}
	return ""
}

// typeOf describes the type of a value that is not null.
func typeOf(v gjson.Result) string {
	switch {
	case v.IsObject():
		return "an object"
	case v.IsArray():
		return "an array"
	case v.IsBool():
		return "a boolean"
	case v.Type == gjson.Number:
		return "a number"
	}
	return "a string"
}

var plainKeyRegexp = lazyregexp.New(`^\w+$`)

// fieldName formats keys in the syntax of [content.ParseField].
func fieldName(keys ...string) (name string) {
	for _, key := range keys {
		if !plainKeyRegexp().MatchString(key) {
			quoted, _ := json.Marshal(key) // cannot fail for a string
			key = string(quoted)
		}
		name += "." + key
	}
	return name
}
