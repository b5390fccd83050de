package spec

import (
	"errors"

	"github.com/spf13/pflag"
)

// The annotations of flags.
const (
	kindKey    = "zooctl-kind"
	writtenKey = "zooctl-written"
	choicesKey = "zooctl-choices"
)

// FileVar declares a flag whose value is a [File].
func FileVar(flags *pflag.FlagSet, p *string, name, value, usage string) {
	flags.StringVar(p, name, value, usage)
	annotate(flags, name, kindKey, string(File))
}

// WrittenFileVar is [FileVar] for a file that the command writes, and for which stdout cannot stand.
func WrittenFileVar(flags *pflag.FlagSet, p *string, name, usage string) {
	FileVar(flags, p, name, "", usage)
	annotate(flags, name, writtenKey, "yes")
}

// IsWritten reports whether a flag comes from [WrittenFileVar].
func IsWritten(flag *pflag.Flag) bool { return flag.Annotations[writtenKey] != nil }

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

// KindOf returns what the value of a flag names.
func KindOf(flag *pflag.Flag) Kind {
	if kind := flag.Annotations[kindKey]; kind != nil {
		return Kind(kind[0][0])
	}
	return Word
}

// Choices declares the words that a flag takes, for completion. A flag whose value has the method
// Choices() []string needs no call.
func Choices[T ~string](flags *pflag.FlagSet, name string, choices ...T) {
	words := make([]string, len(choices))
	for i, choice := range choices {
		words[i] = string(choice)
	}
	annotate(flags, name, choicesKey, words...)
}

// ChoicesOf returns the words that a flag takes, or nil if it takes any.
func ChoicesOf(flag *pflag.Flag) []string {
	if value, ok := flag.Value.(interface{ Choices() []string }); ok {
		return value.Choices()
	}
	return flag.Annotations[choicesKey]
}

// Ignored declares a hidden flag without effect, which scripts have or people type by habit.
func Ignored(flags *pflag.FlagSet, name, letter string) {
	flags.BoolP(name, letter, false, "")
	flags.Lookup(name).Hidden = true
}

// AlsoName gives a flag the hidden second name that a similar command has for it.
func AlsoName(flags *pflag.FlagSet, name, second string) { addSecond(flags, name, second, "") }

// AlsoLetter gives a flag a hidden further letter.
func AlsoLetter(flags *pflag.FlagSet, name, letter string) {
	addSecond(flags, name, "also-"+name, letter)
}

func addSecond(flags *pflag.FlagSet, name, second, letter string) {
	first := flags.Lookup(name)
	flags.AddFlag(&pflag.Flag{Name: second, Shorthand: letter, Value: setter{first.Value, flags, name}, NoOptDefVal: first.NoOptDefVal, Hidden: true})
}

// setter is a value that sets another flag, which then counts as given.
type setter struct {
	pflag.Value

	flags *pflag.FlagSet
	name  string
}

// Set returns the error of the value alone: pflag adds the name that was typed.
func (s setter) Set(text string) error { return errors.Unwrap(s.flags.Set(s.name, text)) }

func annotate(flags *pflag.FlagSet, name, key string, values ...string) {
	if err := flags.SetAnnotation(name, key, values); err != nil {
		panic(err) // the flag is not declared, which every test finds
	}
}
