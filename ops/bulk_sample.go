package ops

import "math/bits"

// ZooKeeper cannot send many values together with a limit on their size, and asking for each size costs a server
// fifteen times as much as reading a small value. So a pass reads in random order, and treats the values that have
// come as a sample of the rest.
//
// It has no more values pending than have come. A large value is therefore at least as likely to be in the sample
// as to be pending, and m large ones are pending before any was seen with a probability of at most 2^-m, for every
// tree. TestSampleKeepsPendingValuesWithinTheBudget checks the whole rule.
const (
	unseenValues = 16 // of the largest size, which are added to the sample
	sampleFactor = 4  // on the bytes of the sample: at its mean size, pending values fill a quarter of the budget
)

// valueSample is the values that a pass has read.
type valueSample struct{ count, bytes int }

// reserve returns the bytes to reserve for a value of unknown size. largest is the greatest possible size.
func (s valueSample) reserve(largest int) int {
	if s.count == 0 {
		return largest
	}
	estimate := (unseenValues*int64(largest) + sampleFactor*int64(s.bytes)) / int64(s.count)
	return int(min(max(estimate, leastGuess), int64(largest)))
}

// sampleOrder returns znodes in a random order in which every beginning is spread evenly over all: the first two
// are from different halves, the first four from different quarters, and so on. The spread finds large neighbours
// early, and chance finds large znodes that recur at regular distances.
func sampleOrder(all []*Visit, random func() uint64) []*Visit {
	width := bits.Len(uint(len(all) - 1))
	size := uint(1) << width
	swaps := make([]uint64, size/64+1) // a bit for each part: whether its second half comes first
	for i := range swaps {
		swaps[i] = random()
	}
	mixed := make([]*Visit, 0, len(all))
	for turn := range size {
		part := uint(1) // the halves of part n are 2n and 2n+1
		for level := range width {
			part = 2*part + (turn>>level^uint(swaps[part/64]>>(part%64)))&1
		}
		if i := part - size; i < uint(len(all)) {
			mixed = append(mixed, all[i])
		}
	}
	return mixed
}
