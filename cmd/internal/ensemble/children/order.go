package children

import (
	"cmp"
	"strings"
)

// Compare compares names in natural order, so that node-2 sorts before node-10. Runs of digits are compared
// as numbers of any length, and everything else byte by byte.
func Compare(x, y string) int {
	tie := strings.Compare(x, y)
	for x != "" && y != "" {
		i, j := leadingDigits(x), leadingDigits(y)
		order := cmp.Compare(x[0], y[0])
		if i > 0 && j > 0 {
			m, n := strings.TrimLeft(x[:i], "0"), strings.TrimLeft(y[:j], "0")
			order = cmp.Or(len(m)-len(n), strings.Compare(m, n))
		}
		if order != 0 {
			return order
		}

		x, y = x[max(i, 1):], y[max(j, 1):]
	}
	return cmp.Or(len(x)-len(y), tie)
}

func leadingDigits(s string) int {
	n := 0
	for n < len(s) && s[n] >= '0' && s[n] <= '9' {
		n++
	}
	return n
}
