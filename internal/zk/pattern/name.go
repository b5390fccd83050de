// Package pattern implements glob patterns for znodes. The syntax is that of sh, plus "**" for any number of
// levels.
//
// There are three other differences from sh. "*" matches a leading dot, because znodes are never hidden. A
// component also matches its own text, because names such as "[::1]:8080" are common. A malformed pattern is
// an error instead of literal text, because patterns may select znodes for deletion.
//
// Patterns are translated to regular expressions. [path.Match] is unsuitable: it reads "[!k]" as "! or k",
// and lacks character classes such as "[[:digit:]]".
package pattern

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	wildcards      = "*?["
	metaCharacters = wildcards + `\`
)

// HasMeta reports whether text has a character with a special meaning.
func HasMeta(text string) bool {
	_, rest := CutAnchor(text)
	return strings.ContainsAny(rest, metaCharacters)
}

// HasWildcard is like [HasMeta], but ignores backslashes.
func HasWildcard(text string) bool {
	_, rest := CutAnchor(text)
	return strings.ContainsAny(rest, wildcards)
}

// Escape returns a pattern without wildcards that matches text.
func Escape(text string) string {
	var escaped strings.Builder
	for i := range len(text) {
		if HasMeta(text[i : i+1]) {
			escaped.WriteByte('\\')
		}
		escaped.WriteByte(text[i])
	}
	return escaped.String()
}

// Unescape is the inverse of [Escape]. It returns false if the pattern has a wildcard.
func Unescape(pattern string) (text string, ok bool) {
	dir, pattern := CutAnchor(pattern)

	var plain strings.Builder
	plain.WriteString(dir)
	for i := 0; i < len(pattern); i++ {
		if pattern[i] == '\\' && i+1 < len(pattern) {
			i++
		} else if HasMeta(pattern[i : i+1]) {
			return "", false
		}
		plain.WriteByte(pattern[i])
	}
	return plain.String(), true
}

// Name is a pattern for the name of one znode.
type Name struct {
	text string
	re   *regexp.Regexp // nil for a literal name
}

// ParseName parses a pattern for a name.
func ParseName(text string) (Name, error) {
	n, err := parseName(text)
	return n, wrapSyntaxError(text, err)
}

func wrapSyntaxError(text string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%q is not a pattern: %w", text, err)
}

// Match reports whether the whole name matches the pattern, or equals its text.
func (n Name) Match(name string) bool {
	return name == n.text || (n.re != nil && n.re.MatchString(name))
}

// Literal returns the only name that matches, if the pattern has no special character or belongs to an anchor.
func (n Name) Literal() (string, bool) { return n.text, n.re == nil }

// AnyLevels reports whether the pattern is "**".
func (n Name) AnyLevels() bool { return n.re != nil && n.text == "**" }

// MatchesAll reports whether the pattern matches every name, as "*" and "?*" do.
func (n Name) MatchesAll() bool {
	if n.re == nil {
		return false
	}

	rest := strings.Trim(n.text, "*")
	return rest == "" || (rest == "?" && n.text != rest)
}

func parseName(text string) (Name, error) {
	switch {
	case text == "":
		return Name{}, errors.New("a path component is empty")
	case text == "." || text == "..":
		return Name{}, fmt.Errorf("%q is not a valid znode name", text)
	case strings.Contains(text, "/"):
		return Name{}, errors.New(`a name cannot contain "/"`)
	case !utf8.ValidString(text):
		return Name{}, errors.New("invalid UTF-8")
	case !HasMeta(text):
		return Name{text: text}, nil
	}

	t := translator{rest: text}
	for t.rest != "" {
		if err := t.element(); err != nil {
			return Name{}, err
		}
	}

	re, err := regexp.Compile(`(?s)^` + t.out.String() + `$`)
	return Name{text, re}, err
}

// translator turns a pattern into a regular expression.
type translator struct {
	rest string
	out  strings.Builder
}

func (t *translator) consume(prefix string) (found bool) {
	t.rest, found = strings.CutPrefix(t.rest, prefix)
	return found
}

// element translates the next wildcard, bracket expression or literal character.
func (t *translator) element() (err error) {
	switch {
	case t.consume("*"):
		t.out.WriteString(".*")
	case t.consume("?"):
		t.out.WriteString(".")
	case t.consume("["):
		err = t.bracketExpr()
	default:
		_, err = t.character()
	}
	return err
}

func (t *translator) character() (rune, error) {
	if t.consume(`\`) && t.rest == "" {
		return 0, errors.New("a path component ends with a backslash")
	}
	r, size := utf8.DecodeRuneInString(t.rest)
	t.rest = t.rest[size:]
	fmt.Fprintf(&t.out, `\x{%x}`, r)
	return r, nil
}

// bracketExpr translates a bracket expression after its "[". A "]" in the first position is literal.
func (t *translator) bracketExpr() error {
	t.out.WriteString("[")
	if t.consume("!") || t.consume("^") {
		t.out.WriteString("^")
	}

	for t.rest != "" {
		if err := t.bracketItem(); err != nil {
			return err
		}
		if t.consume("]") {
			t.out.WriteString("]")
			return nil
		}
	}
	return errors.New(`missing closing "]"`)
}

// bracketItem translates one character, range or class in a bracket expression.
func (t *translator) bracketItem() error {
	if t.consume("[:") {
		return t.class()
	}
	if t.consume("[.") || t.consume("[=") {
		return errors.New(`"[." and "[=" are not supported, because they depend on the locale`)
	}

	low, err := t.character()
	if err != nil || t.rest == "-" || strings.HasPrefix(t.rest, "-]") || !t.consume("-") {
		return err
	}

	t.out.WriteString("-")
	high, err := t.character()
	if err == nil && high < low {
		return fmt.Errorf("the range %c-%c is empty", low, high)
	}
	return err
}

// class translates a character class such as [:digit:] after its "[:".
func (t *translator) class() error {
	const classes = "alnum alpha blank cntrl digit graph lower print punct space upper xdigit"
	for name := range strings.FieldsSeq(classes) {
		if t.consume(name + ":]") {
			t.out.WriteString("[:" + name + ":]")
			return nil
		}
	}
	return errors.New(`"[:" must start a character class such as [:digit:]`)
}
