package watch

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/ops/internal/jsondiff"
)

// Diff describes the changes from one value to another, with a line for each removed ("-") or added ("+")
// item: fields if both values are JSON, otherwise lines. For binary data it reports only the sizes.
func Diff(before, after []byte) []string {
	if bytes.Equal(before, after) {
		return nil
	}
	if fields, ok := jsondiff.Diff(before, after); ok {
		return fields
	}
	if !utf8.Valid(before) || !utf8.Valid(after) {
		return []string{fmt.Sprintf("-%d bytes", len(before)), fmt.Sprintf("+%d bytes", len(after))}
	}
	return byLine(lines(before), lines(after))
}

func lines(text []byte) []string {
	if len(text) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

// maxCells limits the table for comparing lines. For longer values, everything between the first and the last
// difference is reported as changed.
const maxCells = 1 << 20

func byLine(a, b []string) []string {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	if len(a)*len(b) > maxCells {
		return slices.Concat(marked("-", a), marked("+", b))
	}
	// common[i][j] is the length of the longest common subsequence of a[i:] and b[j:].
	common := make([][]int32, len(a)+1)
	for i := range common {
		common[i] = make([]int32, len(b)+1)
	}
	for i := len(a) - 1; i >= 0; i-- {
		for j := len(b) - 1; j >= 0; j-- {
			if a[i] == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			} else {
				common[i][j] = max(common[i+1][j], common[i][j+1])
			}
		}
	}
	var all []string
	for i, j := 0, 0; i < len(a) || j < len(b); {
		switch {
		case i < len(a) && j < len(b) && a[i] == b[j]:
			i, j = i+1, j+1
		case j == len(b) || i < len(a) && common[i+1][j] >= common[i][j+1]:
			all = append(all, "-"+a[i])
			i++
		default:
			all = append(all, "+"+b[j])
			j++
		}
	}
	return all
}

func marked(mark string, all []string) []string {
	out := make([]string, len(all))
	for i, l := range all {
		out[i] = mark + l
	}
	return out
}
