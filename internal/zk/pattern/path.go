package pattern

import (
	"errors"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// Path is a glob pattern for absolute paths. A "**" component matches zero or more levels, or one or more at
// the end of the pattern.
type Path struct {
	Parts []Name

	text string
}

// ParsePath parses a pattern for paths, which may be the result of [Anchor].
func ParsePath(text string) (*Path, error) {
	dir, rest := CutAnchor(text)
	text = dir + rest
	if !strings.HasPrefix(text, "/") {
		return nil, wrapSyntaxError(text, errors.New(`it does not begin with "/"`))
	}

	p := &Path{text: text}
	for _, name := range splitPath(dir) {
		p.Parts = append(p.Parts, Name{text: name})
	}
	if rest == "" || text == "/" {
		return p, nil
	}

	for part := range strings.SplitSeq(rest[1:], "/") {
		name, err := parseName(part)
		if err != nil {
			return nil, wrapSyntaxError(text, err)
		}
		p.Parts = append(p.Parts, name)
	}
	return p, nil
}

// ParseSubtrees parses a pattern for subtrees to exclude. Unlike [ParsePath], it allows a trailing "/".
func ParseSubtrees(text string) (*Path, error) {
	if len(text) > 2 {
		text = strings.TrimSuffix(text, "/")
	}
	return ParsePath(text)
}

// MatchesAll reports whether every component is a catch-all wildcard, as in "/", "/*" and "/**".
func (p *Path) MatchesAll() bool {
	return !slices.ContainsFunc(p.Parts, func(n Name) bool { return !n.MatchesAll() })
}

// Covers reports whether path or one of its ancestors matches the pattern or equals its literal text.
func (p *Path) Covers(path string) bool {
	if zpath.Within(path, p.text) {
		return true
	}

	rest := strings.TrimPrefix(path, "/")
	// On a mismatch, backtrack: the most recent "**" consumes one more level. Earlier ones never need to.
	retryPart, retryRest := -1, ""
	for i := 0; i < len(p.Parts); i++ {
		name, after, _ := strings.Cut(rest, "/")
		switch {
		case rest == "":
			return false
		case p.Parts[i].AnyLevels():
			retryPart, retryRest = i, after
		case p.Parts[i].Match(name):
			rest = after
		case retryPart < 0:
			return false
		default:
			i, rest = retryPart-1, retryRest
		}
	}
	return true
}
