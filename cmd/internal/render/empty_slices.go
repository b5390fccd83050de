package render

import (
	"reflect"
	"strings"
	"sync"
)

// withEmptySlices returns v with every nil slice replaced by an empty one, so that JSON shows [] instead of
// null. It copies rather than modifies the original. A field tagged `null:"unknown"` stays null, because
// there nil means unknown rather than empty.
func withEmptySlices(v any) any {
	if v == nil || !mayHaveNull(reflect.TypeOf(v)) {
		return v
	}
	return copyWithEmptySlices(reflect.ValueOf(v)).Interface()
}

func copyWithEmptySlices(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	replaceNilSlices(c)
	return c
}

// replaceNilSlices replaces the nil slices in v, copying every pointer, map and slice on the way to them.
func replaceNilSlices(v reflect.Value) {
	if !mayHaveNull(v.Type()) {
		return
	}
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			if shown, mayBeNull := fieldRules(v.Type().Field(i)); shown && (mayBeNull || !v.Field(i).IsZero()) {
				replaceNilSlices(v.Field(i))
			}
		}
	case !v.CanSet(): // an embedded pointer to an unexported type cannot be replaced
	case kind == reflect.Slice:
		c := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(c, v)
		for i := range c.Len() {
			replaceNilSlices(c.Index(i))
		}
		v.Set(c)
	case v.IsNil():
	case kind == reflect.Pointer:
		v.Set(copyWithEmptySlices(v.Elem()).Addr())
	case kind == reflect.Interface:
		v.Set(copyWithEmptySlices(v.Elem()))
	case kind == reflect.Map:
		c := reflect.MakeMapWithSize(v.Type(), v.Len())
		for key, value := range v.Seq2() {
			c.SetMapIndex(key, copyWithEmptySlices(value))
		}
		v.Set(c)
	}
}

// fieldRules reports whether f appears in JSON, and whether its zero value could produce a null that should
// be [].
func fieldRules(f reflect.StructField) (shown, mayBeNull bool) {
	tag := f.Tag.Get("json")
	omitted := strings.Contains(tag, ",omitzero") || (strings.Contains(tag, ",omitempty") && f.Type.Kind() != reflect.Struct)
	return (f.IsExported() || f.Anonymous) && tag != "-", !omitted && f.Tag.Get("null") == ""
}

var mayHaveNullCache sync.Map // caches mayHaveNull by reflect.Type

// mayHaveNull reports whether a value of type t can contain a nil slice that would be encoded as null. The
// check avoids copying long tables and large trees needlessly.
func mayHaveNull(t reflect.Type) bool {
	known, ok := mayHaveNullCache.Load(t)
	if !ok {
		known = containsSliceType(t, make(map[reflect.Type]bool))
		mayHaveNullCache.Store(t, known)
	}
	may, _ := known.(bool)
	return may
}

func containsSliceType(t reflect.Type, seen map[reflect.Type]bool) bool {
	switch t.Kind() {
	case reflect.Interface:
		return true
	case reflect.Slice:
		return t.Elem().Kind() != reflect.Uint8 // []byte is encoded as a string
	case reflect.Pointer, reflect.Map:
		return containsSliceType(t.Elem(), seen)
	case reflect.Struct:
		if seen[t] {
			return false
		}
		seen[t] = true
		for f := range t.Fields() {
			shown, mayBeNull := fieldRules(f)
			if !mayBeNull && f.Type.Kind() == reflect.Slice {
				f.Type = f.Type.Elem()
			}
			if shown && containsSliceType(f.Type, seen) {
				return true
			}
		}
	}
	return false
}
