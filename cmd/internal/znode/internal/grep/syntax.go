package grep

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

const useGrep hints.Hint = "back-references such as \\1 are not supported; use the system grep instead, as in `zooctl get PATH | grep RE`"

// basicOperators lists the characters that POSIX basic regular expressions treat as operators only after a
// backslash.
const basicOperators = "|+?(){}"

var (
	escapeRegexp = lazyregexp.New(`\\.`)
	// fullEscapeRegexp matches a complete escape sequence: \Q...\E, a hex or octal escape, or a backslash and
	// one character.
	fullEscapeRegexp = lazyregexp.New(`\\Q.*?(?:\\E|$)|\\x\{\w+\}|\\x\w\w|\\[0-7]{1,3}|\\.`)
	// elementRegexp matches an escape sequence, a POSIX bracket expression, or a single character.
	elementRegexp = lazyregexp.New(`(?s)\\.|\[\^?\]?(?:\[:[a-z]+:\]|[^\]])*\]|.`)
)

// toGoSyntax translates an expression into Go's syntax.
func toGoSyntax(text string, from Syntax) (string, error) {
	switch from {
	case Go:
		return text, nil
	case Fixed:
		return regexp.QuoteMeta(text), nil
	}

	elements := elementRegexp().FindAllString(text, -1)
	var out strings.Builder
	for i, e := range elements {
		switch {
		case e == `\<`, e == `\>`:
			e = `\b`
		case len(e) == 2 && e[0] == '\\' && e[1] >= '1' && e[1] <= '9':
			return "", errors.New(useGrep.With())
		case len(e) > 1 && e[0] == '[':
			e = strings.ReplaceAll(e, `\`, `\\`) // POSIX has no escapes between brackets
		case from == Basic:
			e = basicToGo(elements, i)
		}

		out.WriteString(e)
		if e == "{" && i+1 < len(elements) && elements[i+1] == "," { // Go reads {,N} as text
			out.WriteString("0")
		}
	}

	return out.String(), nil
}

// basicToGo translates one element of a basic regular expression. Its meaning may depend on the adjacent
// elements.
func basicToGo(elements []string, i int) string {
	e := elements[i]
	first := i == 0 || elements[i-1] == `\(` || elements[i-1] == `\|`
	last := i+1 == len(elements) || elements[i+1] == `\)` || elements[i+1] == `\|`
	switch {
	case len(e) == 2 && e[0] == '\\' && strings.Contains(basicOperators, e[1:]):
		return e[1:]
	case len(e) == 1 && strings.Contains(basicOperators, e), e == "^" && !first, e == "$" && !last,
		e == "*" && (first || (i == 1 && elements[0] == "^")):
		return `\` + e
	}
	return e
}

// matchesNewline reports whether a valid Go regular expression explicitly matches across lines, using the s
// flag, a class of all characters, or a newline escape. \s and [^x] alone stay within a line, as in grep(1).
func matchesNewline(text string) bool {
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err == nil && crossesLines(parsed) {
		return true
	}
	// The parser simplifies [\s\n] to \s, so parse each escape sequence separately.
	return slices.ContainsFunc(fullEscapeRegexp().FindAllString(text, -1), func(escape string) bool {
		parsed, err := syntax.Parse(escape, syntax.Perl)
		return err == nil && parsed.Op == syntax.OpLiteral && slices.Contains(parsed.Rune, '\n')
	})
}

// crossesLines reports whether re uses the s flag or contains a class of all characters.
func crossesLines(re *syntax.Regexp) bool {
	isAny := re.Op == syntax.OpAnyChar || (re.Op == syntax.OpCharClass && slices.Equal(re.Rune, []rune{0, unicode.MaxRune}))
	return isAny || re.Flags&syntax.DotNL != 0 || slices.ContainsFunc(re.Sub, crossesLines)
}
