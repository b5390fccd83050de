package backup

import (
	"fmt"
	"iter"
	"strconv"
	"strings"
)

// maxGuesses limits the guessed names of one series in one round.
const maxGuesses = 64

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

// series describes the recent numbers of a seriesName.
type series struct {
	last     int // the highest number
	previous int // the highest number before the last round with a creation
	step     int // how far the numbers have recently advanced in one round

	rounds    int // how many rounds had a creation
	lastRound int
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
	s := g[name]
	if s.lastRound != round {
		s.previous = s.last
		s.step -= s.step / 4 // forget a burst gradually
		s.rounds++
		s.lastRound = round
	}

	s.last = max(s.last, number)
	if s.rounds > 1 {
		s.step = min(max(s.step, s.last-s.previous), maxGuesses)
	}
	g[name] = s
}

// guesses yields the next names of each series that has grown in several rounds. It forgets the idle series.
func (g nameGuesser) guesses(round int) iter.Seq[string] {
	return func(yield func(string) bool) {
		for name, s := range g {
			if round-s.lastRound > hotRounds {
				delete(g, name)
				continue
			}
			if s.rounds < 2 {
				continue
			}

			for i := range min(2*s.step+2, maxGuesses) {
				if !yield(fmt.Sprintf("%s%0*d%s", name.prefix, name.digits, s.last+1+i, name.suffix)) {
					return
				}
			}
		}
	}
}
