package ops

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
)

var sampledPasses = flag.Int("sampled-passes", 20, "simulated passes for each layout of large values")

// The first 16 shuffled items must include one item from each sixteenth of the original list.
func TestStratifiedShuffleSamplesTheWholeListEvenly(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{1, 2, 17, 64, 1000, 1024, 1025} {
		all := make([]*Visit, n)
		for i := range all {
			all[i] = &Visit{Depth: i}
		}
		mixed := stratifiedShuffle(all, random.Uint64)

		if n == 1024 {
			sixteenths := map[int]bool{}
			for _, v := range mixed[:16] {
				sixteenths[v.Depth/64] = true
			}
			assert.Len(t, sixteenths, 16, "strata covered by the first 16 items")
			assert.NotEqual(t, mixed, stratifiedShuffle(all, random.Uint64), "order of a second shuffle")
		}

		slices.SortFunc(mixed, func(a, b *Visit) int { return a.Depth - b.Depth })
		if !slices.Equal(mixed, all) {
			t.Errorf("stratifiedShuffle of %d items lost or repeated some, want a permutation", n)
		}
	}
}

// simulatePass simulates a bulk read from a server that replies only when the client cannot send any more requests.
// It returns the peak number of bytes in flight and the number of batches.
func simulatePass(all []*Visit, values [][]byte, random func() uint64) (peak, batches int) {
	c := &Conn{cfg: Config{MaxBuffer: MaxRequest}, budget: newReadBudget(MaxRequest)}
	p := readPass{c: c, reads: []wire.Op{wire.OpGetData}, unread: all, useMultiRead: true}
	p.prepare(random)

	type sent struct {
		batch           []*Visit
		reserved, bytes int
	}
	var flight []sent
	var reserved, pending int

	for len(p.unread) > 0 || len(flight) > 0 {
		if n, size := p.batchSize(p.unread); n > 0 && len(flight) < batchesInFlight && reserved+size <= replyBudget {
			s := sent{batch: p.unread[:n], reserved: size}
			p.unread = p.unread[n:]
			for _, v := range s.batch {
				v.Data = values[v.Depth]
				s.bytes += len(v.Data)
			}
			flight, reserved, pending = append(flight, s), reserved+size, pending+s.bytes
			peak, batches = max(peak, pending), batches+1
			continue
		}

		s := flight[0]
		flight, reserved, pending = flight[1:], reserved-s.reserved, pending-s.bytes
		p.updateEstimates(s.batch, len(s.batch))
	}
	return peak, batches
}

// The test simulates reading many znodes with a mix of small and large values. The total size of the replies in flight
// should rarely exceed replyBudget. Run with "-v -sampled-passes 2500" to reproduce the figures in the manual.
func TestBulkReadRarelyExceedsItsMemoryBudget(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	random := rand.New(rand.NewPCG(1, 2))
	large := make([]byte, MaxRequest)
	all, values := make([]*Visit, readAheadZnodes), make([][]byte, readAheadZnodes)
	for i := range all {
		all[i], values[i] = &Visit{Depth: i}, large[:100]
	}

	_, batches := simulatePass(all, values, random.Uint64)
	assert.LessOrEqual(t, batches, 60, "requests needed for small values")

	for name, isLarge := range map[string]func(i, n int) bool{
		"regular":   func(i, n int) bool { return i%(readAheadZnodes/n) == 0 },
		"clustered": func(i, n int) bool { return i >= 1500 && i < 1500+n },
		"late":      func(i, n int) bool { return i >= readAheadZnodes-n },
		"scattered": func(_, n int) bool { return random.IntN(readAheadZnodes) < n },
	} {
		for _, n := range []int{31, 62, 125, 250, 1000} {
			for i := range values {
				if values[i] = large[:100]; isLarge(i, n) {
					values[i] = large
				}
			}

			var worst, above int
			for range *sampledPasses {
				peak, _ := simulatePass(all, values, random.Uint64)
				if worst = max(worst, peak); peak > replyBudget+len(all)*100 {
					above++
				}
			}

			t.Logf("%s, %d large: %d of %d passes above the budget, at worst %d MiB", name, n, above, *sampledPasses, worst>>20)
			assert.LessOrEqual(t, worst, 2*replyBudget, "%s layout with %d large values: reply budget overruns", name, n)
			assert.LessOrEqual(t, above, 1+*sampledPasses/500, "%s layout with %d large values: reply budget overruns", name, n)
		}
	}
}
