package spec

import (
	"github.com/spf13/pflag"
)

// The annotations of flags.
const (
	kindKey    = "zooctl-kind"
	choicesKey = "zooctl-choices"
)

// FileVar declares a flag whose value is a [File].
func FileVar(flags *pflag.FlagSet, p *string, name, value, usage string) {
	flags.StringVar(p, name, value, usage)
	annotate(flags, name, kindKey, string(File))
}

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

func annotate(flags *pflag.FlagSet, name, key string, values ...string) {
	if err := flags.SetAnnotation(name, key, values); err != nil {
		panic(err) // the flag is not declared, which every test finds
	}
}
