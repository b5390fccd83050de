package spec

import (
	"errors"

	"github.com/spf13/pflag"
)

// Keys of the pflag annotations that this package stores on flags.
const (
	kindKey       = "zooctl-kind"
	outputFileKey = "zooctl-written"
	choicesKey    = "zooctl-choices"
)

// FileVar declares a flag whose value is a [File].
func FileVar(flags *pflag.FlagSet, p *string, name, value, usage string) {
	flags.StringVar(p, name, value, usage)
	annotate(flags, name, kindKey, string(File))
}

// OutputFileVar is like [FileVar] for an output file that cannot be "-" (stdout).
func OutputFileVar(flags *pflag.FlagSet, p *string, name, usage string) {
	FileVar(flags, p, name, "", usage)
	annotate(flags, name, outputFileKey, "yes")
}

// IsOutputFile reports whether a flag comes from [OutputFileVar].
func IsOutputFile(flag *pflag.Flag) bool { return flag.Annotations[outputFileKey] != nil }

// ZnodeVar declares a flag whose value is a [Znode].
func ZnodeVar(flags *pflag.FlagSet, p *string, name, value, usage string) {
	flags.StringVar(p, name, value, usage)
	annotate(flags, name, kindKey, string(Znode))
}

// SourceVar declares a flag whose value is a [Source].
func SourceVar(flags *pflag.FlagSet, p *string, name, value, usage string) {
	flags.StringVar(p, name, value, usage)
	annotate(flags, name, kindKey, string(Source))
}

// KindOf returns the kind of a flag's value.
func KindOf(flag *pflag.Flag) Kind {
	if kind := flag.Annotations[kindKey]; kind != nil {
		return Kind(kind[0][0])
	}
	return Word
}

// Choices declares a flag's allowed values for completion. It is unnecessary if the flag's Value has a
// Choices() []string method.
func Choices[T ~string](flags *pflag.FlagSet, name string, choices ...T) {
	words := make([]string, len(choices))
	for i, choice := range choices {
		words[i] = string(choice)
	}
	annotate(flags, name, choicesKey, words...)
}

// ChoicesOf returns a flag's allowed values, or nil if it accepts any.
func ChoicesOf(flag *pflag.Flag) []string {
	if value, ok := flag.Value.(interface{ Choices() []string }); ok {
		return value.Choices()
	}
	return flag.Annotations[choicesKey]
}

// IgnoredFlag declares a hidden no-op flag, which users type because a similar tool has it.
func IgnoredFlag(flags *pflag.FlagSet, name, letter string) {
	flags.BoolP(name, letter, false, "")
	flags.Lookup(name).Hidden = true
}

// AliasFlag adds a hidden alias for a flag, to match the name that a similar command uses.
func AliasFlag(flags *pflag.FlagSet, name, alias string) { addAlias(flags, name, alias, "") }

// AliasShorthand adds a second, hidden shorthand for a flag.
func AliasShorthand(flags *pflag.FlagSet, name, letter string) {
	addAlias(flags, name, "also-"+name, letter)
}

func addAlias(flags *pflag.FlagSet, name, alias, letter string) {
	first := flags.Lookup(name)
	flags.AddFlag(&pflag.Flag{Name: alias, Shorthand: letter, Value: aliasValue{first.Value, flags, name}, NoOptDefVal: first.NoOptDefVal, Hidden: true})
}

// aliasValue forwards Set to another flag, which is then marked as changed.
type aliasValue struct {
	pflag.Value

	flags *pflag.FlagSet
	name  string
}

// Set sets the target flag. It unwraps the error because pflag wraps it again with the alias name.
func (v aliasValue) Set(text string) error { return errors.Unwrap(v.flags.Set(v.name, text)) }

func annotate(flags *pflag.FlagSet, name, key string, values ...string) {
	if err := flags.SetAnnotation(name, key, values); err != nil {
		panic(err) // programming error: the flag is not declared
	}
}
