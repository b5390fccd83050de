package histories

import (
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/zooctl/zooctl/internal/chaos"
)

// faultGenerator generates a random fault of one kind for an ensemble of the given size.
type faultGenerator func(rng *rand.Rand, size int) chaos.Fault

// faultOn returns a generator that applies the fault f to the servers chosen by a random element of
// selectors, such as "leader" or "minority". The selector "any" means one random server.
func faultOn(f chaos.Fault, selectors ...string) faultGenerator {
	return func(rng *rand.Rand, size int) chaos.Fault {
		selector := chaos.Pick(rng, selectors)
		if selector == "any" {
			selector = strconv.Itoa(1 + rng.IntN(size))
		}
		return chaos.Fault{Kind: f.Kind, OneWay: f.OneWay, Servers: []string{selector}}
	}
}

// killGenerators returns generators that kill one server, the leader, a minority, a majority or all servers.
func killGenerators() []faultGenerator {
	kill := chaos.Fault{Kind: chaos.Kill}
	return []faultGenerator{faultOn(kill, "any"), faultOn(kill, "leader"), faultOn(kill, "minority"), faultOn(kill, "majority"), faultOn(kill, "all")}
}

// killMix returns a fault mix that only kills servers.
func killMix(size int) chaos.Mix { return mixOf(size, killGenerators()) }

// fullMix returns a mix of all kinds of faults, including faults that affect a majority.
func fullMix(size int) chaos.Mix {
	return mixOf(size, append(killGenerators(),
		faultOn(chaos.Fault{Kind: chaos.Restart}, "any", "leader", "minority"),
		faultOn(chaos.Fault{Kind: chaos.Pause}, "any", "leader", "followers", "majority"),
		faultOn(chaos.Fault{Kind: chaos.Pause}, "any"), // extra weight, because pauses leave the most requests in flight
		faultOn(chaos.Fault{Kind: chaos.Isolate}, "any", "leader", "followers"),
		faultOn(chaos.Fault{Kind: chaos.Isolate, OneWay: true}, "any", "leader"),
		partition,
	))
}

// partition returns a fault that splits the servers into two random groups. One time in three, it blocks
// traffic in only one direction.
func partition(rng *rand.Rand, size int) chaos.Fault {
	f := chaos.Fault{Kind: chaos.Partition, OneWay: rng.IntN(3) == 0}
	for _, i := range rng.Perm(size)[:1+rng.IntN(size-1)] {
		f.Servers = append(f.Servers, strconv.Itoa(i+1))
	}
	return f
}

// mixOf returns a mix whose rounds have one or two random faults.
func mixOf(size int, generators []faultGenerator) chaos.Mix {
	return func(rng *rand.Rand, _ int) chaos.Round {
		round := chaos.Round{HealFirst: rng.IntN(2) == 0, Rest: faultDuration(rng)}
		for range 1 + rng.IntN(2) {
			f := chaos.Pick(rng, generators)(rng, size)
			f.Lasts = faultDuration(rng)
			round.Faults = append(round.Faults, f)
		}
		return round
	}
}

// faultDuration returns a random duration for a fault. Most are short, some exceed a client's request
// timeout, and a few exceed the session timeout.
func faultDuration(rng *rand.Rand) time.Duration {
	switch n := rng.IntN(40); {
	case n == 0:
		return requestedTimeout + time.Second
	case n <= 8:
		return chaos.Between(rng, 300, 1500)
	}
	return chaos.Between(rng, 0, 300)
}
