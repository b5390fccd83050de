// Package unixcompat translates the flags of grep, find, ls and other Unix tools for the zooctl command of
// the same name. A flag without an equivalent is rejected with a hint at an alternative.
package unixcompat

import (
	"strings"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// UnsupportedError reports a Unix tool's flag that zooctl lacks or interprets differently.
type UnsupportedError struct{ Reason, Hint string }

func (e *UnsupportedError) Error() string { return e.Reason }

// tool describes how to translate one Unix tool's flags. Map keys are space-separated lists of flags, with
// their dashes.
type tool struct {
	// equivalents maps a flag of the tool to the zooctl flag, or to "" to drop it. A trailing "=" means that the flag
	// takes a value.
	equivalents        map[string]string
	hints              map[string]hints.Hint
	unsupportedLetters string     // the letters of the tool's other short flags, which zooctl does not support
	fallbackHint       hints.Hint // the hint for unsupportedLetters

	finish func([]token.Token) ([]token.Token, error) // optional post-processing
}

// Translate rewrites a command's arguments from the syntax of the named tool. Unrecognized words are left
// unchanged.
func Translate(name string, flags token.FlagLookup, typed []string) ([]string, error) {
	if name == Find {
		return translateFind(flags, typed)
	}
	t := tools()[name]
	tokens, err := t.translate(flags, typed)
	if err == nil && t.finish != nil {
		tokens, err = t.finish(tokens)
	}
	return token.Join(tokens), err
}

// lookUp finds flag in a table whose keys are space-separated lists of flags.
func lookUp[Text ~string](table map[string]Text, flag string) (Text, bool) {
	for names, text := range table {
		if strings.Contains(" "+names+" ", " "+flag+" ") {
			return text, true
		}
	}
	return "", false
}

// translate replaces each of the tool's flags with its zooctl equivalent.
func (t *tool) translate(flags token.FlagLookup, typed []string) (tokens []token.Token, err error) {
	ourName := func(name string) (string, bool) {
		native, ok := lookUp(t.equivalents, name)
		return native, ok && (flags(name) == nil || name == "-h")
	}

	all := token.Split(func(name string) *pflag.Flag {
		if native, ok := ourName(name); ok {
			return token.StubFlag(strings.HasSuffix(native, "="))
		}
		return flags(name)
	}, typed)

	for i, w := range all {
		asksForHelp := w.Word == "-h" && i == len(all)-1
		if w.Kind == token.Unknown {
			if err := t.checkUnsupported(w.Name); err != nil {
				return nil, err
			}
		} else if native, ok := ourName(w.Name); ok && !asksForHelp {
			w.Name = strings.TrimSuffix(native, "=")
			if w.Name == "" {
				continue
			}
		}
		tokens = append(tokens, w)
	}
	return tokens, nil
}

// checkUnsupported returns an error with a hint if the Unix tool has flag. Otherwise flag is a typo, and it
// returns nil.
func (t *tool) checkUnsupported(flag string) error {
	hint, ok := lookUp(t.hints, flag)
	if !ok && len(flag) == 2 && strings.Contains(t.unsupportedLetters, flag[1:]) {
		hint, ok = t.fallbackHint, true
	}
	if !ok {
		return nil
	}
	return &UnsupportedError{"unknown flag " + flag, hint.With()}
}
