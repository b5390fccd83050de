package metrics

import (
	"math/bits"
	"sync/atomic"
	"time"
)

// The histogram is log-linear: a duration's highest set bit and the subBucketBits bits below it select the bucket.
// Quantiles therefore have a relative error of at most 1/16.
const (
	subBucketBits = 4
	numBuckets    = (63 - subBucketBits + 1) << subBucketBits
)

// Summary is a histogram of the durations observed since the last Reset. The zero value is ready to use. It
// is safe for concurrent use, but a Digest may miss concurrent observations.
type Summary struct {
	sum, min, max atomic.Int64 // nanoseconds; min is 0 until there is a value, and at least 1 afterwards
	buckets       [numBuckets]atomic.Int64
}

// bucketIndex returns the index of the histogram bucket for a duration of n nanoseconds.
func bucketIndex(n int64) int {
	u := uint64(n)
	if u < 1<<subBucketBits {
		return int(u)
	}
	shift := bits.Len64(u) - 1 - subBucketBits
	return shift<<subBucketBits + int(u>>shift)
}

// bucketMidpoint returns the midpoint of the range of bucket b, in nanoseconds.
func bucketMidpoint(b int) int64 {
	if b < 2<<subBucketBits {
		return int64(b)
	}
	shift := b>>subBucketBits - 1
	low := int64(b-shift<<subBucketBits) << shift
	return low + 1<<shift/2
}

// Observe adds a duration.
func (s *Summary) Observe(d time.Duration) {
	n := max(int64(d), 1)
	s.buckets[bucketIndex(n)].Add(1)
	s.sum.Add(n)
	for m := s.max.Load(); n > m && !s.max.CompareAndSwap(m, n); m = s.max.Load() {
	}
	for m := s.min.Load(); (m == 0 || n < m) && !s.min.CompareAndSwap(m, n); m = s.min.Load() {
	}
}

// Reset removes all values.
func (s *Summary) Reset() {
	for i := range s.buckets {
		s.buckets[i].Store(0)
	}
	s.sum.Store(0)
	s.min.Store(0)
	s.max.Store(0)
}

// Digest returns a snapshot of the histogram.
func (s *Summary) Digest() *Digest {
	d := &Digest{Sum: time.Duration(s.sum.Load()), Min: time.Duration(s.min.Load()), Max: time.Duration(s.max.Load())}
	for i := range s.buckets {
		n := s.buckets[i].Load()
		d.buckets[i] = n
		d.Count += n
	}
	return d
}

// Digest is a point-in-time snapshot of a [Summary].
type Digest struct {
	Count         int64
	Sum, Min, Max time.Duration // 0 if Count is 0
	buckets       [numBuckets]int64
}

// Average returns the mean duration, or 0 if the digest is empty.
func (d *Digest) Average() time.Duration {
	if d.Count == 0 {
		return 0
	}
	return time.Duration(int64(d.Sum) / d.Count)
}

// Quantile returns the q-quantile, with a relative error of at most 1/16. It returns false if the digest is
// empty.
func (d *Digest) Quantile(q float64) (time.Duration, bool) {
	if d.Count == 0 {
		return 0, false
	}
	rank := int64(q * float64(d.Count))
	for i, n := range d.buckets {
		rank -= n
		if rank < 0 {
			return min(max(time.Duration(bucketMidpoint(i)), d.Min), d.Max), true
		}
	}
	return d.Max, true
}

// Merge adds the values of another digest.
func (d *Digest) Merge(o *Digest) {
	switch {
	case o.Count == 0:
		return
	case d.Count == 0 || o.Min < d.Min:
		d.Min = o.Min
	}
	d.Max = max(d.Max, o.Max)
	d.Count += o.Count
	d.Sum += o.Sum
	for i, n := range o.buckets {
		d.buckets[i] += n
	}
}
