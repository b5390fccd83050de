package pattern

import "strings"

// Match reports whether path matches the pattern. Unlike [Path.Covers], it ignores matching ancestors.
func (p *Path) Match(path string) bool {
	rest, absolute := strings.CutPrefix(path, "/")
	if !absolute {
		return false
	}

	// On a mismatch, backtrack: the most recent "**" consumes one more level. Earlier ones never need to.
	retryPart, retryRest := -1, ""
	for i := 0; ; {
		name, after, _ := strings.Cut(rest, "/")
		switch {
		case rest == "":
			return i == len(p.Parts)
		case i < len(p.Parts) && p.Parts[i].AnyLevels():
			if i == len(p.Parts)-1 {
				return true
			}
			retryPart, retryRest = i, after
			i++
		case i < len(p.Parts) && p.Parts[i].Match(name):
			i, rest = i+1, after
		case retryPart < 0:
			return false
		default:
			i, rest = retryPart, retryRest
		}
	}
}
