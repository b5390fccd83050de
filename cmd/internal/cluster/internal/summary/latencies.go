package summary

import (
	"math"
	"time"
)

// bucketsPerDoubling is the histogram's resolution. With 8 buckets per power of two, a quantile is at most
// about 9% too high.
const bucketsPerDoubling = 8

// latencyHistogram is a logarithmic histogram. It stores only the buckets between its minimum and maximum, because a
// summary may hold 100,000 histograms.
type latencyHistogram struct {
	firstBucket int // bucket number of counts[0]
	counts      []int64
	total       int64
	longest     time.Duration
}

func (l *latencyHistogram) add(d time.Duration) {
	l.addToBucket(int(math.Ceil(bucketsPerDoubling*math.Log2(float64(max(d, time.Microsecond))))), 1)
	l.longest = max(l.longest, d)
}

func (l *latencyHistogram) addToBucket(bucket int, n int64) {
	switch {
	case l.counts == nil:
		l.firstBucket = bucket
	case bucket < l.firstBucket:
		l.counts = append(make([]int64, l.firstBucket-bucket), l.counts...)
		l.firstBucket = bucket
	}
	if missing := bucket - l.firstBucket + 1 - len(l.counts); missing > 0 {
		l.counts = append(l.counts, make([]int64, missing)...)
	}

	l.counts[bucket-l.firstBucket] += n
	l.total += n
}

func (l *latencyHistogram) merge(from *latencyHistogram) {
	for i, n := range from.counts {
		l.addToBucket(from.firstBucket+i, n)
	}
	l.longest = max(l.longest, from.longest)
}

// quantile returns an upper bound for the q-quantile, where q is between 0 and 1.
func (l *latencyHistogram) quantile(q float64) time.Duration {
	remaining := int64(math.Ceil(q * float64(l.total)))
	for i, n := range l.counts {
		remaining -= n
		if remaining <= 0 {
			return min(time.Duration(math.Exp2(float64(l.firstBucket+i)/bucketsPerDoubling)), l.longest)
		}
	}
	return 0
}
