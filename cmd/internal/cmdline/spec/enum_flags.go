package spec

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
)

// OneOf returns an enum flag value that accepts one of names and stores its index in value.
func OneOf[T ~int](value *T, names ...string) pflag.Value { return &oneOf[T]{value, names} }

type oneOf[T ~int] struct {
	value *T
	names []string
}

// Choices lists the words for completion.
func (o *oneOf[T]) Choices() []string { return o.names }

// Set parses s.
func (o *oneOf[T]) Set(s string) error {
	i := slices.Index(o.names, s)
	if i < 0 {
		return fmt.Errorf("must be one of %s", strings.Join(o.names, ", "))
	}
	*o.value = T(i)
	return nil
}

func (o *oneOf[T]) String() string {
	if o.value == nil {
		return ""
	}
	return o.names[*o.value]
}

// Type returns the value's type name for help.
func (o *oneOf[T]) Type() string { return "word" }

// NegatedFlag declares a flag that sets value to false. If both it and the positive flag are given, the last one
// wins.
func NegatedFlag(flags *pflag.FlagSet, value *bool, name, letter, usage string) {
	flags.BoolFuncP(name, letter, usage, func(text string) error {
		on, err := strconv.ParseBool(text)
		*value = *value && !on
		return err
	})
}
