package shell

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Fuzzy returns up to n names that resemble text: first those that contain it, then those with its characters
// in the same order. It ignores case.
func Fuzzy(names []string, text string, n int) []string {
	if text == "" {
		return nil
	}

	text = strings.ToLower(text)
	var near, far []string
	for _, name := range names {
		switch lower := strings.ToLower(name); {
		case strings.Contains(lower, text):
			near = append(near, name)
		case len(near)+len(far) < n && hasSubsequence(lower, text):
			far = append(far, name)
		}
		if len(near) == n {
			return near
		}
	}

	return slices.Concat(near, far[:min(len(far), n-len(near))])
}

// hasSubsequence reports whether name contains all characters of text in order, though not necessarily
// adjacent.
func hasSubsequence(name, text string) bool {
	for _, r := range text {
		i := strings.IndexRune(name, r)
		if i < 0 {
			return false
		}
		_, size := utf8.DecodeRuneInString(name[i:])
		name = name[i+size:]
	}
	return true
}
