// Package chaos draws schedules of faults from a seed, and plays them on a local cluster.
//
// A schedule names servers by role, because the servers decide which of them leads. So a seed repeats what
// happens to the leader and to the followers, and for how long. The timing of clients and servers differs
// from run to run.
package chaos

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
	"time"
)

// Kind is what a fault does to its servers.
type Kind string

// The kinds of faults.
const (
	Kill      Kind = "kill"
	Restart   Kind = "restart"
	Pause     Kind = "pause"
	Isolate   Kind = "isolate"   // from all other servers, and from each other
	Partition Kind = "partition" // from all other servers
)

// Fault is one step of a schedule.
type Fault struct {
	Kind    Kind
	Servers []string      // selectors of package localcluster, or [Follower]
	OneWay  bool          // only the messages from these servers are lost
	Lasts   time.Duration // until the next step
}

func (f Fault) String() string {
	text := string(f.Kind) + " " + strings.Join(f.Servers, ", ")
	if f.OneWay {
		return text + " one-way"
	}
	return text
}

// Follower names a follower by its place among the followers, from 0.
func Follower(place int) string { return fmt.Sprint("follower ", string(rune('A'+place))) }

// Round is a number of faults that add up and end together.
type Round struct {
	Faults    []Fault
	HealFirst bool          // links and paused servers come back before killed servers
	Rest      time.Duration // without faults, from the moment when all servers serve again
}

// Mix draws the round with a number, from 0.
type Mix func(rng *rand.Rand, round int) Round

// Schedule yields rounds without end: the same ones for the same seed and mix.
func Schedule(seed uint64, mix Mix) iter.Seq[Round] {
	return func(yield func(Round) bool) {
		rng := rand.New(rand.NewPCG(seed, 0))
		for i := 0; ; i++ {
			if !yield(mix(rng, i)) {
				return
			}
		}
	}
}

// MinSize is the size of the smallest ensemble that has a minority.
const MinSize = 3

// Minority is the mix that a correct client must survive: one fault at a time, on less than half of the
// servers. Each fault is much shorter than the stall that a lock holder survives, and each rest lets it
// confirm its lease. cuts says whether the engine can cut links.
func Minority(size int, cuts bool) Mix {
	kinds := []Kind{Kill, Pause}
	if cuts {
		kinds = append(kinds, Isolate)
	}
	return func(rng *rand.Rand, round int) Round {
		f := Fault{Kind: Pick(rng, kinds), Servers: minority(rng, size)}
		switch {
		case round == 0: // a short command sees a fault end, too
			f.Lasts = Between(rng, 50, 200)
		case rng.IntN(8) == 0:
			f.Lasts = Between(rng, 2000, 3000)
		default:
			f.Lasts = Between(rng, 100, 1200)
		}
		// A start waits for a quorum. Before the heal, it would keep a paused leader paused for all of syncLimit.
		return Round{Faults: []Fault{f}, HealFirst: true, Rest: Between(rng, 250, 600)}
	}
}

// minority names less than half of the servers, with the leader in every second case.
func minority(rng *rand.Rand, size int) []string {
	count := 1 + rng.IntN((size-1)/2)
	var servers []string
	if rng.IntN(2) == 0 {
		servers = append(servers, "leader")
	}
	for _, place := range rng.Perm(size - 1)[:count-len(servers)] {
		servers = append(servers, Follower(place))
	}
	return servers
}

// Pick draws one of some values.
func Pick[T any](rng *rand.Rand, values []T) T { return values[rng.IntN(len(values))] }

// Between draws a time between two numbers of milliseconds.
func Between(rng *rand.Rand, least, most int) time.Duration {
	return time.Duration(least+rng.IntN(most-least)) * time.Millisecond
}
