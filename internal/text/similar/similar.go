// Package similar finds the name that a misspelled word was probably meant to be.
package similar

import (
	"slices"
	"strings"
)

// maxLength is the length in bytes above which names are not compared, because edit distance takes quadratic
// time.
const maxLength = 100

// Closest returns the element of names closest to word, or "" if none is close enough.
func Closest(word string, names []string) string {
	typed := []rune(strings.ToLower(word))
	best := ""
	bestDistance := min(2, len(typed)/3) + 1
	for _, name := range slices.Sorted(slices.Values(names)) {
		if max(len(word), len(name)) > maxLength {
			continue
		}

		d := distance(typed, []rune(strings.ToLower(name)))
		if len(typed) >= 3 && strings.HasPrefix(name, word) {
			d = min(d, 1)
		}
		if d < bestDistance {
			best, bestDistance = name, d
		}
	}
	return best
}

// distance returns the edit distance between x and y, counting insertions, deletions, substitutions and
// adjacent transpositions.
func distance(x, y []rune) int {
	var older, last []int
	for i := range len(x) + 1 {
		row := make([]int, len(y)+1)
		for j := range row {
			switch {
			case i == 0 || j == 0:
				row[j] = i + j
			case x[i-1] == y[j-1]:
				row[j] = last[j-1]
			case i > 1 && j > 1 && x[i-1] == y[j-2] && x[i-2] == y[j-1]:
				row[j] = 1 + min(older[j-2], last[j], row[j-1])
			default:
				row[j] = 1 + min(last[j-1], last[j], row[j-1])
			}
		}
		older, last = last, row
	}
	return last[len(y)]
}
