package wrappers

import "testing"

// allPairs returns rows with one index for each dimension. Every two values that a valid row can have
// are together in one of them.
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

func TestAllPairsCoversEachValidPairInFewRows(t *testing.T) {
	rows := allPairs([]int{4, 3, 3}, func(row []int) bool { return row[0] != 0 || row[1] != 0 })
	covered := map[pair]bool{}
	for _, row := range rows {
		for _, p := range pairsOf(row) {
			covered[p] = true
		}
	}
	if want := 4*3 + 4*3 + 3*3 - 1; len(covered) != want || covered[pair{0, 0, 1, 0}] || len(rows) > 16 {
		t.Errorf("%d of %d pairs in %v", len(covered), want, rows)
	}
}
