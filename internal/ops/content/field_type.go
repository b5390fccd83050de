package content

import (
	"encoding/json"
	"strconv"

	"github.com/tidwall/gjson"
)

// StringType describes the type of a JSON string in a [TypeChange].
const StringType = "a string"

// TypeChange describes a field whose JSON type an assignment would change.
type TypeChange struct {
	Depth    int    // the number of keys that lead to the field; it may be a parent of the assigned field
	Old, New string // the types, such as "a number"
}

// FindTypeChange reports whether [SetField] would change the type of a field that is not null. It ignores a value that
// is a JSON string, array, object or null, because its syntax shows which type the user wants.
func FindTypeChange(data []byte, field FieldPath, value string) (TypeChange, bool) {
	newType := impliedType(value)
	if newType == "" || !json.Valid(data) {
		return TypeChange{}, false
	}

	// The value may have megabytes, so only the keys on the way to the field are decoded.
	keys := field.Keys()
	old := gjson.ParseBytes(data)
	for i, key := range keys {
		switch {
		case old.IsObject(), old.IsArray():
			old = memberOf(old, key)
		case old.Type == gjson.Null, i == 0:
			return TypeChange{}, false
		default:
			return TypeChange{Depth: i, Old: typeOf(old), New: "an object"}, true
		}
	}

	if old.Type == gjson.Null || newType == typeOf(old) {
		return TypeChange{}, false
	}
	return TypeChange{Depth: len(keys), Old: typeOf(old), New: newType}, true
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

// impliedType returns the type that SetField gives a bare value. It returns "" if the value's syntax shows which
// type the user wants.
func impliedType(value string) string {
	if !json.Valid([]byte(value)) {
		return StringType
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
	return StringType
}
