package grep

import (
	"errors"
	"regexp"
	"strings"

	"github.com/zooctl/zooctl/internal/advice"
	"github.com/zooctl/zooctl/internal/lazyregexp"
)

const useGrep advice.Hint = "back-references such as \\1 are not supported: `zooctl get PATH | grep RE` has them"

// basicOperators need a backslash in basic syntax, and are plain characters without one.
const basicOperators = "|+?(){}"

var (
	escapes = lazyregexp.New(`\\.`)
	// element matches an escape, a bracket expression of POSIX, or a character.
	element = lazyregexp.New(`(?s)\\.|\[\^?\]?(?:\[:[a-z]+:\]|[^\]])*\]|.`)
)

// toGo translates an expression into Go's syntax.
func toGo(text string, syntax Syntax) (string, error) {
	switch syntax {
	case Go:
		return text, nil
	case Fixed:
		return regexp.QuoteMeta(text), nil
	}
	elements := element().FindAllString(text, -1)
	var out strings.Builder
	for i, e := range elements {
		switch {
		case e == `\<`, e == `\>`:
			e = `\b`
		case len(e) == 2 && e[0] == '\\' && e[1] >= '1' && e[1] <= '9':
			return "", errors.New(useGrep.With())
		case len(e) > 1 && e[0] == '[':
			e = strings.ReplaceAll(e, `\`, `\\`) // POSIX has no escapes between brackets
		case syntax == Basic:
			e = basicToGo(elements, i)
		}
		out.WriteString(e)
		if e == "{" && i+1 < len(elements) && elements[i+1] == "," { // Go reads {,N} as text
			out.WriteString("0")
		}
	}
	return out.String(), nil
}

// basicToGo translates an element of a basic expression, where its neighbours may decide what it means.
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
