package backup

import (
	"fmt"
	"iter"
	"math"
	"strconv"
	"strings"
)

// The guessed names of one series in one round.
const (
	maxPacedGuesses = 64 // around the number that its pace predicts
	nextGuesses     = 8  // right after its last number, in case it has paused or slowed down
)

// nameGuesser predicts the next names of znodes whose paths differ only in one number, such as the items of a queue.
// A znode that lives for less than a round trip can be read only if its name is guessed. A wrong guess costs one read
// of a missing znode.
type nameGuesser map[seriesName]series

// seriesName is a path without the number that advances.
type seriesName struct {
	prefix string
	digits int
	suffix string
}

// series describes the numbers of a seriesName.
type series struct {
	first, last           int // the highest numbers after firstRound and after lastRound
	firstRound, lastRound int // the first and the last round with a creation
	creations             int // after firstRound
}

// noteCreation adds a new znode to the series of the last two numbers in its name. Usually the last number advances,
// as in "entry-100-0000000012", but a queue records its lines as "12+1".
func (g nameGuesser) noteCreation(path string, round int) {
	const digits = "0123456789"

	rest := path
	for range 2 {
		end := strings.LastIndexAny(rest, digits+"/") + 1
		rest = strings.TrimRight(rest[:end], digits)
		number, err := strconv.Atoi(path[len(rest):end])
		if err != nil {
			return
		}

		g.advance(seriesName{prefix: rest, digits: end - len(rest), suffix: path[end:]}, number, round)
	}
}

// advance adds a number to a series.
func (g nameGuesser) advance(name seriesName, number, round int) {
	s, ok := g[name]
	if !ok {
		s.firstRound = round
	}

	s.last = max(s.last, number)
	s.lastRound = round

	// The first round may report a long backlog, which says nothing about the pace.
	if round == s.firstRound {
		s.first = s.last
	} else {
		s.creations++
	}
	g[name] = s
}

// guesses yields the names that each growing series may have reached when the server reads the given round. With each
// name it yields how far-fetched the guess is. It forgets the idle series.
func (g nameGuesser) guesses(round int) iter.Seq2[string, float64] {
	return func(yield func(string, float64) bool) {
		for name, s := range g {
			if round-s.lastRound > hotRounds {
				delete(g, name)
				continue
			}

			for number, doubt := range s.guesses(round) {
				if !yield(fmt.Sprintf("%s%0*d%s", name.prefix, name.digits, number, name.suffix), doubt) {
					return
				}
			}
		}
	}
}

// guesses yields the numbers that the series may have reached. The likeliest is the one that its average pace predicts.
func (s series) guesses(round int) iter.Seq2[int, float64] {
	return func(yield func(int, float64) bool) {
		if s.last == s.first {
			return
		}

		advance := float64(s.last - s.first)
		pace := advance / float64(s.lastRound-s.firstRound)
		expected := pace * float64(round-s.lastRound)
		count := int(min(2*pace+4, maxPacedGuesses))

		// Series that share a counter, such as the priorities of a queue, each use only some of its numbers.
		spacing := advance / float64(s.creations)

		guess := func(first, count int) bool {
			for i := range count {
				step := first + i
				if !yield(s.last+step, spacing*(1+math.Abs(float64(step)-expected))) {
					return false
				}
			}
			return true
		}

		start := max(1, int(expected)-count/2)
		if guess(1, min(start-1, nextGuesses)) {
			guess(start, count)
		}
	}
}
