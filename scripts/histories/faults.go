package histories

import (
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/zooctl/zooctl/localcluster/chaos"
)

// faultGenerator draws one kind of fault for an ensemble of a size.
type faultGenerator func(rng *rand.Rand, size int) chaos.Fault

// on returns a harm for one of the selectors. "any" is a server by its number.
func on(f chaos.Fault, selectors ...string) faultGenerator {
	return func(rng *rand.Rand, size int) chaos.Fault {
		selector := chaos.Pick(rng, selectors)
		if selector == "any" {
			selector = strconv.Itoa(1 + rng.IntN(size))
		}
		return chaos.Fault{Kind: f.Kind, OneWay: f.OneWay, Servers: []string{selector}}
	}
}

// kills returns every way to kill: one server, a leader, two, most, all.
func kills() []faultGenerator {
	kill := chaos.Fault{Kind: chaos.Kill}
	return []faultGenerator{on(kill, "any"), on(kill, "leader"), on(kill, "minority"), on(kill, "majority"), on(kill, "all")}
}

// killing is the mix that only kills.
func killing(size int) chaos.Mix { return mixOf(size, kills()) }

// everything is the mix of all kinds of faults, also on a majority.
func everything(size int) chaos.Mix {
	return mixOf(size, append(kills(),
		on(chaos.Fault{Kind: chaos.Restart}, "any", "leader", "minority"),
		on(chaos.Fault{Kind: chaos.Pause}, "any", "leader", "followers", "majority"),
		on(chaos.Fault{Kind: chaos.Pause}, "any"), // again: it leaves the most under way
		on(chaos.Fault{Kind: chaos.Isolate}, "any", "leader", "followers"),
		on(chaos.Fault{Kind: chaos.Isolate, OneWay: true}, "any", "leader"),
		partition,
	))
}

// partition divides the servers in two, sometimes in one direction.
func partition(rng *rand.Rand, size int) chaos.Fault {
	f := chaos.Fault{Kind: chaos.Partition, OneWay: rng.IntN(3) == 0}
	for _, i := range rng.Perm(size)[:1+rng.IntN(size-1)] {
		f.Servers = append(f.Servers, strconv.Itoa(i+1))
	}
	return f
}

// mixOf draws rounds of one or two faults.
func mixOf(size int, harms []faultGenerator) chaos.Mix {
	return func(rng *rand.Rand, _ int) chaos.Round {
		round := chaos.Round{HealFirst: rng.IntN(2) == 0, Rest: faultDuration(rng)}
		for range 1 + rng.IntN(2) {
			f := chaos.Pick(rng, harms)(rng, size)
			f.Lasts = faultDuration(rng)
			round.Faults = append(round.Faults, f)
		}
		return round
	}
}

// faultDuration draws how long a fault lasts: mostly briefly, sometimes beyond a client's timeout, rarely beyond a
// session timeout.
func faultDuration(rng *rand.Rand) time.Duration {
	switch n := rng.IntN(40); {
	case n == 0:
		return askedTimeout + time.Second
	case n <= 8:
		return chaos.Between(rng, 300, 1500)
	}
	return chaos.Between(rng, 0, 300)
}
