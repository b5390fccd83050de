// Package token tokenizes a command line using the command's declared flags. It follows pflag's rules, but
// sets no values and continues after errors. It is the only code in zooctl that classifies a word as a flag,
// a flag value or an argument.
package token

import (
	"strconv"
	"strings"

	"github.com/spf13/pflag"
)

// Kind is the type of a token.
type Kind int

// The kinds of tokens.
const (
	Argument Kind = iota
	Flag
	Unknown    // an undeclared flag; it does not consume the next word
	DoubleDash // "--", after which all words are arguments
)

// Token is an argument, a flag with its value, or "--".
type Token struct {
	Kind     Kind
	Name     string      // the flag name with its dashes: "-w" or "--wait"
	Declared *pflag.Flag // the flag's declaration, if Kind is Flag
	Value    string      // the flag value or the argument
	HasValue bool        // a flag value was given
	Word     string      // the word in which the token starts; combined shorthands share one
}

// LacksValue reports whether t is a flag whose required value is missing.
func (t Token) LacksValue() bool { return t.Kind == Flag && TakesValue(t.Declared) && !t.HasValue }

// Is reports whether t is the flag with the given long name, typed in either long or short form.
func (t Token) Is(name string) bool { return t.Kind == Flag && t.Declared.Name == name }

// TakesValue reports whether flag requires a value, which may be the next word. Other flags, such as
// booleans, accept a value only after "=".
func TakesValue(flag *pflag.Flag) bool { return flag.NoOptDefVal == "" }

// IsNumber reports whether a word is an integer.
func IsNumber(word string) bool {
	_, err := strconv.ParseInt(word, 10, 64)
	return err == nil
}

// FlagLookup looks up a flag by a name such as "-w" or "--wait". It returns nil for an unknown flag.
type FlagLookup func(name string) *pflag.Flag

// LookupIn returns a lookup function for set.
func LookupIn(set *pflag.FlagSet) FlagLookup {
	return func(name string) *pflag.Flag {
		if long, ok := strings.CutPrefix(name, "--"); ok {
			return set.Lookup(long)
		}
		if len(name) == len("-x") && name[0] == '-' {
			return set.ShorthandLookup(name[1:])
		}
		return nil
	}
}

// StubFlag returns a dummy flag declaration, so that a [FlagLookup] function can recognize another tool's flags.
func StubFlag(takesValue bool) *pflag.Flag {
	if takesValue {
		return &pflag.Flag{}
	}
	return &pflag.Flag{NoOptDefVal: "true"}
}

// Split returns the tokens of words.
func Split(flags FlagLookup, words []string) (tokens []Token) {
	for len(words) > 0 {
		var some []Token
		some, words = Next(flags, words)
		tokens = append(tokens, some...)
	}
	return tokens
}

// Next returns the tokens that start in words[0], and the unconsumed words. "--" consumes all remaining
// words.
func Next(flags FlagLookup, words []string) (tokens []Token, rest []string) {
	word, rest := words[0], words[1:]
	switch {
	case word == "--":
		tokens = []Token{{Kind: DoubleDash, Word: word}}
		for _, arg := range rest {
			tokens = append(tokens, Token{Value: arg, Word: arg})
		}
		return tokens, nil
	case len(word) < len("-x") || word[0] != '-':
		return []Token{{Value: word, Word: word}}, rest
	}

	for letters := word[1:]; letters != ""; {
		t := Token{Kind: Flag, Name: "-" + letters[:1], Word: word}
		letters = letters[1:]
		if word[1] == '-' {
			t.Name, t.Value, t.HasValue = strings.Cut(word, "=")
			letters = ""
		} else if len(letters) > 1 && letters[0] == '=' {
			t.Value = letters[1:]
			t.HasValue = true
			letters = ""
		}

		t.Declared = flags(t.Name)
		switch {
		case t.Declared == nil:
			return []Token{{Kind: Unknown, Name: t.Name, Word: word}}, rest
		case !t.LacksValue():
		case letters != "":
			t.Value = letters
			t.HasValue = true
			letters = ""
		case len(rest) > 0:
			t.Value = rest[0]
			t.HasValue = true
			rest = rest[1:]
		}
		tokens = append(tokens, t)
	}

	return tokens, rest
}

// Join converts tokens back into words.
func Join(tokens []Token) []string {
	words := make([]string, 0, len(tokens))
	for _, t := range tokens {
		switch {
		case t.Kind == Argument:
			words = append(words, t.Value)
		case t.Kind == DoubleDash:
			words = append(words, "--")
		case t.Kind == Unknown:
			words = append(words, t.Word)
		case !t.HasValue:
			words = append(words, t.Name)
		case t.Value == "" && len(t.Name) == len("-x"): // "-x=" would be the value "="
			words = append(words, t.Name, "")
		default:
			words = append(words, t.Name+"="+t.Value)
		}
	}
	return words
}
