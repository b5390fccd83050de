// Package flagwords answers the questions about the words of a line that pflag leaves open.
package flagwords

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
)

// Arguments returns the indexes of the words that are neither flags nor values of flags.
func Arguments(flags *pflag.FlagSet, words []string) []int {
	var found []int
	for i := 0; i < len(words); i++ {
		switch word := words[i]; {
		case word == "--":
			for i++; i < len(words); i++ {
				found = append(found, i)
			}
		case len(word) < 2 || word[0] != '-':
			found = append(found, i)
		case takesNext(flags, word):
			i++
		}
	}
	return found
}

// takesNext reports whether the value of a flag is the next word.
func takesNext(flags *pflag.FlagSet, word string) bool {
	if name, long := strings.CutPrefix(word, "--"); long {
		f := flags.Lookup(name) // none for NAME=VALUE
		return f != nil && f.NoOptDefVal == ""
	}
	for i := 1; i < len(word); i++ {
		if f := flags.ShorthandLookup(word[i : i+1]); f == nil || f.NoOptDefVal == "" {
			return f != nil && i == len(word)-1
		}
	}
	return false
}

// Repeated returns the flags that take one value, and have different ones in words. parsed has parsed the words.
func Repeated(parsed *pflag.FlagSet, words []string) []string {
	// Commands such as 'time' leave the flags after their first argument to an inner command.
	args := parsed.Args()
	if rest := len(words) - len(args); rest >= 0 && slices.Equal(words[rest:], args) && slices.ContainsFunc(args, looksLikeFlag) {
		words = words[:rest]
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.AddFlagSet(parsed)
	var repeated []string
	values := make(map[string]string)
	_ = flags.ParseAll(words, func(f *pflag.Flag, value string) error { // cobra has reported all errors
		_, isList := f.Value.(pflag.SliceValue)
		if earlier, given := values[f.Name]; given && earlier != value && !isList && !slices.Contains(repeated, f.Name) {
			repeated = append(repeated, f.Name)
		}
		values[f.Name] = value
		return nil
	})
	return repeated
}

func looksLikeFlag(word string) bool { return strings.HasPrefix(word, "-") }

// InvalidValue explains why value is invalid for flag.
func InvalidValue(flag *pflag.Flag, value string, why error) string {
	switch kind := flag.Value.Type(); kind {
	case "int", "int32", "int64", "uint", "uint64", "count":
		return fmt.Sprintf("%q is not a number that fits", value)
	case "bool":
		return fmt.Sprintf("%q is neither true nor false", value)
	case "secret": // the value may be the secret itself
		return why.Error()
	}
	return fmt.Sprintf("%q is %v", value, why)
}

// Values returns the values that set a flag as it is.
func Values(f *pflag.Flag) []string {
	if many, ok := f.Value.(pflag.SliceValue); ok {
		return many.GetSlice()
	}
	return []string{f.Value.String()}
}

// Output returns the value of -o or --output in words that may not parse, or "".
func Output(words []string) string {
	for i, word := range words {
		value, ok := strings.CutPrefix(word, "--output=")
		if !ok {
			value, ok = strings.CutPrefix(word, "-o")
		}
		switch {
		case word == "--":
			return ""
		case (word == "-o" || word == "--output") && i+1 < len(words):
			return words[i+1]
		case ok:
			return strings.TrimPrefix(value, "=")
		}
	}
	return ""
}

// IsNumber reports whether a word is an integer, and so no flag.
func IsNumber(word string) bool {
	_, err := strconv.ParseInt(word, 10, 64)
	return err == nil
}
