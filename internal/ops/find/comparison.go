package find

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// parseComparison parses a numeric comparison, such as ">=10", "=0" or "<1.5M", into a predicate.
func parseComparison(text string) (func(int64) bool, error) {
	operand := strings.TrimLeft(text, "<>=!")
	scale := 1.0
	number := strings.TrimSpace(operand)
	if number != "" {
		if i := strings.IndexByte("kMG", number[len(number)-1]); i >= 0 {
			scale, number = math.Pow(1000, float64(i+1)), number[:len(number)-1]
		}
	}

	n, err := strconv.ParseFloat(number, 64)
	if err != nil || math.IsNaN(n) {
		return nil, fmt.Errorf("%q is not a comparison such as '>=3', '=0' or '<10k'", text)
	}
	n *= scale

	switch text[:len(text)-len(operand)] {
	case "=":
		return func(v int64) bool { return float64(v) == n }, nil
	case "!=":
		return func(v int64) bool { return float64(v) != n }, nil
	case "<":
		return func(v int64) bool { return float64(v) < n }, nil
	case "<=":
		return func(v int64) bool { return float64(v) <= n }, nil
	case ">":
		return func(v int64) bool { return float64(v) > n }, nil
	case ">=":
		return func(v int64) bool { return float64(v) >= n }, nil
	}
	return nil, fmt.Errorf("%q is not a comparison such as '>=3', '=0' or '<10k'", text)
}
