package backup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestGuessesStartWithTheNamesThatABusyQueueIsLikeliestToHave(t *testing.T) {
	// Each round brings six items. Every twelfth one has another priority, but takes a number of the same counter.
	g := make(nameGuesser)
	for number := 1; number <= 60; number++ {
		priority := 100
		if number%12 == 1 {
			priority = 200
		}
		g.noteCreation(fmt.Sprintf("/q/entry-%d-%04d", priority, number), (number+5)/6)
	}

	doubts := maps.Collect(g.guesses(11))
	names := slices.SortedFunc(maps.Keys(doubts), func(a, b string) int {
		return cmp.Or(cmp.Compare(doubts[a], doubts[b]), cmp.Compare(a, b))
	})

	want := []string{"/q/entry-100-0066", "/q/entry-100-0065", "/q/entry-100-0067", "/q/entry-100-0064", "/q/entry-100-0068"}
	assert.Equal(t, want, names[:len(want)], "likeliest guesses")
	assert.Contains(t, names, "/q/entry-100-0061", "guesses")
	assert.Contains(t, names, "/q/entry-200-0061", "guesses")
}

func TestNextNameIsGuessedAfterABurstAndAPause(t *testing.T) {
	g := make(nameGuesser)
	for round := 1; round <= 3; round++ {
		g.noteCreation(fmt.Sprintf("/q/item-%04d", 500*round), round)
	}

	for _, round := range []int{4, 30} {
		assert.Contains(t, maps.Collect(g.guesses(round)), "/q/item-1501", "guesses for round %d", round)
	}
}

func TestNamesWithoutAGrowingNumberAreNotGuessed(t *testing.T) {
	g := make(nameGuesser)
	for round := 1; round <= 5; round++ {
		for _, path := range []string{"/7/plain", "/q/reused-7", "/q/99999999999999999999", fmt.Sprintf("/%d/x", round)} {
			g.noteCreation(path, round)
		}
	}

	assert.Empty(t, maps.Collect(g.guesses(6)), "guesses")
}
