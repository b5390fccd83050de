package content

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/ops/internal/jsondiff"
)

// CheckField looks for missing quotes in the arguments of a call to [SetField].
//
// It fails with [ErrBadField] if field would create nested objects beside an existing key that contains dots.
// It returns a warning if a field that is not null would change its JSON type, unless value is a JSON string,
// array, object or null.
func CheckField(data []byte, field FieldPath, value string) (warning string, err error) {
	if !json.Valid(data) {
		return "", nil // there are no fields to compare with
	}
	parts := fieldPartRegexp().FindAllString(pathForRead(field), -1)
	old, newType := gjson.ParseBytes(data), impliedType(value)
	for i, part := range parts {
		if next := old.Get(part); old.Type == gjson.JSON && next.Exists() {
			old = next
			continue
		}
		for end := len(parts); old.IsObject() && end > i+1; end-- {
			if key := strings.Join(parts[i:end], `\.`); old.Get(key).Exists() {
				quoted := fieldName(parts[:i]...) + fieldName(key) + fieldName(parts[end:]...)
				return "", fmt.Errorf("%w %s: the dots belong to an existing key, so quote that key, as in %s", ErrBadField, fieldName(parts...), shellquote.Quote(quoted+"=VALUE"))
			}
		}
		if old.Type == gjson.JSON || old.Type == gjson.Null || newType == "" || i == 0 {
			return "", nil
		}
		return fmt.Sprintf("%s was %s and is replaced to hold %s", fieldName(parts[:i]...), typeOf(old), fieldName(parts...)), nil
	}
	if old.Type == gjson.Null || newType == "" || newType == typeOf(old) {
		return "", nil
	}
	name := fieldName(parts...)
	example := map[string]string{"a string": `"VALUE"`, "a number": "1", "a boolean": "true", "an array": `["VALUE"]`, "an object": `{"KEY":"VALUE"}`}[typeOf(old)]
	return fmt.Sprintf("%s changes from %s to %s; to keep its type, write the value as in %s", name, typeOf(old), newType, shellquote.Quote(name+"="+example)), nil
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

var (
	escapeRegexp   = lazyregexp.New(`(?s)\\(.)`)
	plainKeyRegexp = lazyregexp.New(`^\w+$`)
)

// fieldName formats components of a FieldPath in the syntax of [ParseField].
func fieldName(parts ...string) (name string) {
	for _, part := range parts {
		key := escapeRegexp().ReplaceAllString(part, "$1")
		if !plainKeyRegexp().MatchString(key) {
			key = jsondiff.EncodeScalar(key)
		}
		name += "." + key
	}
	return name
}
