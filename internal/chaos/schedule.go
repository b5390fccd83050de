// Package chaos generates random fault schedules from a seed and runs them against a local cluster. Pass a
// [Mix] such as [Minority] to [Schedule], run the result with [Start], and collect the report with
// [Run.Stop].
//
// A schedule identifies servers by role, because the outcome of elections cannot be controlled. The same seed
// therefore reproduces the faults applied to the leader and the followers, and their durations. The timing of
// clients and servers still varies between runs.
package chaos

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
	"time"
)

// Kind is the type of a fault.
type Kind string

// The kinds of faults.
const (
	Kill      Kind = "kill"
	Restart   Kind = "restart"
	Pause     Kind = "pause"
	Isolate   Kind = "isolate"   // cuts the servers off from the rest and from each other
	Partition Kind = "partition" // cuts the servers off from the rest, as a group
)

// Fault is one step of a schedule.
type Fault struct {
	Kind    Kind
	Servers []string      // the affected servers, as [localcluster.Selectors] or role names from [Follower]
	OneWay  bool          // only the messages from these servers are lost
	Lasts   time.Duration // time until the next step
}

func (f Fault) String() string {
	text := string(f.Kind) + " " + strings.Join(f.Servers, ", ")
	if f.OneWay {
		return text + " one-way"
	}
	return text
}

// Follower returns the role name of the follower with the given zero-based index, such as "follower A".
func Follower(index int) string { return fmt.Sprint("follower ", string(rune('A'+index))) }

// Round is a sequence of faults that accumulate and are then reverted together.
type Round struct {
	Faults    []Fault
	HealFirst bool          // restore links and resume paused servers before restarting killed servers
	Rest      time.Duration // fault-free period after all servers have recovered
}

// Mix generates a random round. Rounds are numbered from 0.
type Mix func(rng *rand.Rand, round int) Round

// Schedule yields an infinite sequence of rounds, determined by seed and mix.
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

// MinSize is the size of the smallest ensemble that can lose a server and keep its quorum.
const MinSize = 3

// Minority returns a mix that any correct client must survive: one fault at a time, affecting fewer than half
// of the servers. Each fault is much shorter than the outage that a lock holder tolerates, and each rest
// period lets the lock holder renew its lease. Set cuts if the engine can cut links.
func Minority(size int, cuts bool) Mix {
	kinds := []Kind{Kill, Pause}
	if cuts {
		kinds = append(kinds, Isolate)
	}

	return func(rng *rand.Rand, round int) Round {
		f := Fault{Kind: Pick(rng, kinds), Servers: pickMinority(rng, size)}
		switch {
		case round == 0: // keep the first fault brief, so that a short command also sees a recovery
			f.Lasts = Between(rng, 50, 200)
		case rng.IntN(8) == 0:
			f.Lasts = Between(rng, 2000, 3000)
		default:
			f.Lasts = Between(rng, 100, 1200)
		}

		// Heal first, because starting servers waits for a quorum. With the leader still paused, that wait
		// would last for all of syncLimit.
		return Round{Faults: []Fault{f}, HealFirst: true, Rest: Between(rng, 250, 600)}
	}
}

// pickMinority picks the roles of fewer than half of the servers. It includes the leader half of the time.
func pickMinority(rng *rand.Rand, size int) []string {
	count := 1 + rng.IntN((size-1)/2)
	var servers []string
	if rng.IntN(2) == 0 {
		servers = append(servers, "leader")
	}
	for _, index := range rng.Perm(size - 1)[:count-len(servers)] {
		servers = append(servers, Follower(index))
	}
	return servers
}

// Pick returns a random element of values.
func Pick[T any](rng *rand.Rand, values []T) T { return values[rng.IntN(len(values))] }

// Between returns a random duration in the range [least, most) milliseconds.
func Between(rng *rand.Rand, least, most int) time.Duration {
	return time.Duration(least+rng.IntN(most-least)) * time.Millisecond
}
