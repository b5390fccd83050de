package wrappers

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// allPairs generates cases for pairwise testing. Each row has one index per dimension, and every valid pair of values
// occurs in at least one row.
func allPairs(sizes []int, valid func(row []int) bool) (rows [][]int) {
	candidates := [][]int{nil}
	for _, size := range sizes {
		var longer [][]int
		for _, row := range candidates {
			for value := range size {
				longer = append(longer, append(row[:len(row):len(row)], value))
			}
		}
		candidates = longer
	}

	covered := map[pair]bool{}
	for {
		var best []int
		most := 0
		for _, row := range candidates {
			gain := 0
			for _, p := range pairsOf(row) {
				if !covered[p] {
					gain++
				}
			}
			if gain > most && valid(row) {
				best, most = row, gain
			}
		}
		if best == nil {
			return rows
		}

		for _, p := range pairsOf(best) {
			covered[p] = true
		}
		rows = append(rows, best)
	}
}

type pair struct{ a, valueOfA, b, valueOfB int }

func pairsOf(row []int) (all []pair) {
	for b := range row {
		for a := range b {
			all = append(all, pair{a, row[a], b, row[b]})
		}
	}
	return all
}

func TestGeneratedTestCasesCoverEveryValidPairOfValues(t *testing.T) {
	rows := allPairs([]int{4, 3, 3}, func(row []int) bool { return row[0] != 0 || row[1] != 0 })
	covered := map[pair]bool{}
	for _, row := range rows {
		for _, p := range pairsOf(row) {
			covered[p] = true
		}
	}
	assert.Len(t, covered, 4*3+4*3+3*3-1, "covered pairs")
	assert.NotContains(t, covered, pair{0, 0, 1, 0}, "covered pairs")
	assert.LessOrEqual(t, len(rows), 16, "number of rows")
}
