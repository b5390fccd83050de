// Package similar finds the name that a misspelled word was probably meant to be.
package similar

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/hbollon/go-edlib"
)

// maxLength is the length in bytes above which names are not compared, because edit distance takes quadratic
// time.
const maxLength = 100

// Closest returns the element of names closest to word, or "" if none is close enough.
func Closest(word string, names []string) string {
	length := utf8.RuneCountInString(word)
	best := ""
	bestDistance := min(2, length/3) + 1
	for _, name := range slices.Sorted(slices.Values(names)) {
		d := Distance(word, name)
		if length >= 3 && len(name) <= maxLength && strings.HasPrefix(name, word) {
			d = min(d, 1)
		}
		if d < bestDistance {
			best, bestDistance = name, d
		}
	}
	return best
}

// Distance returns the number of insertions, deletions, substitutions and adjacent transpositions that turn word
// into name, ignoring case. It returns [math.MaxInt] if either is too long to compare.
func Distance(word, name string) int {
	if max(len(word), len(name)) > maxLength {
		return math.MaxInt
	}
	return edlib.OSADamerauLevenshteinDistance(strings.ToLower(word), strings.ToLower(name))
}

// IsTransposition reports whether word is name with two adjacent characters swapped, ignoring case.
func IsTransposition(word, name string) bool {
	// Without transpositions, a swap takes two edits.
	return Distance(word, name) == 1 && edlib.LevenshteinDistance(strings.ToLower(word), strings.ToLower(name)) == 2
}
