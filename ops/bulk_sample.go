package ops

import "math/bits"

// A client cannot limit the size of a multiRead reply, and fetching each size first costs a server fifteen
// times as much as reading a small value. A readPass therefore reads in random order and treats the values
// received so far as a sample of the rest.
//
// After its first requests, a pass never has more values in flight than it has received. A large value is
// thus at least as likely to be in the sample as in flight. For any tree, the probability that m large values
// are in flight before one has been seen is at most 2^-m. TestBulkReadRarelyExceedsItsMemoryBudget checks
// this rule.
const (
	assumedMaxSizeValues = 16 // imaginary maximum-size values added to the sample
	sampleSafetyFactor   = 4  // safety factor: in-flight values of mean size fill a quarter of the budget
)

// valueSample is the number and total size of the values read so far.
type valueSample struct{ count, bytes int }

// bytesToReserve returns the bytes to reserve for a value of unknown size. largest is the greatest possible size.
func (s valueSample) bytesToReserve(largest int) int {
	if s.count == 0 {
		return largest
	}
	estimate := (assumedMaxSizeValues*int64(largest) + sampleSafetyFactor*int64(s.bytes)) / int64(s.count)
	return int(min(max(estimate, minSizeEstimate), int64(largest)))
}

// stratifiedShuffle shuffles znodes for stratified sampling. Every prefix of the result is spread evenly over the
// input: the first two znodes come from different halves, the first four from different quarters, and so on.
// The even spread finds clusters of large znodes early, and the randomness finds large znodes that recur at
// regular intervals.
func stratifiedShuffle(all []*Visit, random func() uint64) []*Visit {
	width := bits.Len(uint(len(all) - 1))
	size := uint(1) << width

	// Each range of the input gets one random bit, which decides whether its second half is visited first.
	swaps := make([]uint64, size/64+1)
	for i := range swaps {
		swaps[i] = random()
	}

	mixed := make([]*Visit, 0, len(all))
	for turn := range size {
		part := uint(1) // ranges are numbered as in a binary heap: the halves of range n are 2n and 2n+1
		for level := range width {
			part = 2*part + (turn>>level^uint(swaps[part/64]>>(part%64)))&1
		}
		if i := part - size; i < uint(len(all)) {
			mixed = append(mixed, all[i])
		}
	}
	return mixed
}
