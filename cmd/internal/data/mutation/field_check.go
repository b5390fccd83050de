package mutation

import (
	"encoding/json"
	"fmt"
	"strings"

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

	change, ok := content.FindTypeChange(data, field, value)
	if !ok {
		return nil
	}

	needsQuotes := change.Depth == len(keys) && change.Old == content.StringType
	return &TypeChangeError{Field: fieldName(keys[:change.Depth]...), Old: change.Old, New: change.New, NeedsQuotes: needsQuotes}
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
