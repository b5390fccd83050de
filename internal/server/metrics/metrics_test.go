package metrics

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestHistogramBucketsHaveARelativeErrorOfAtMostOneSixteenth checks that bucket indexes increase with the duration, and
// that a bucket's midpoint is within 1/16 of each duration in it.
func TestHistogramBucketsHaveARelativeErrorOfAtMostOneSixteenth(t *testing.T) {
	last := -1
	for n := int64(1); n > 0 && n < 1<<61; n += max(n/97, 1) {
		b := bucketIndex(n)
		if b < last || b >= numBuckets {
			t.Fatalf("bucketIndex(%d) = %d, want %d to %d", n, b, last, numBuckets-1)
		}
		last = b
		if off := bucketMidpoint(b) - n; off*16 > n || -off*16 > n {
			t.Fatalf("bucket midpoint for %d = %d, want an error of at most 1/16", n, bucketMidpoint(b))
		}
	}

	require.Less(t, bucketIndex(1<<63-1), numBuckets, "bucket of the longest duration")
}

// TestSummaryReportsCountSumAndQuantilesOfObservedValues compares a summary with statistics computed directly from the
// observed values.
func TestSummaryReportsCountSumAndQuantilesOfObservedValues(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rnd := rand.New(rand.NewPCG(seed, 1))

	var s Summary
	var all []time.Duration
	var sum time.Duration
	var wg sync.WaitGroup
	for range 5000 {
		d := time.Duration(rnd.ExpFloat64()*float64(time.Millisecond)) + 1
		all, sum = append(all, d), sum+d
		wg.Go(func() { s.Observe(d) })
	}
	wg.Wait()
	slices.Sort(all)

	d := s.Digest()
	assert.Equal(t, int64(5000), d.Count, "digest: Count")
	assert.Equal(t, sum, d.Sum, "digest: Sum")
	assert.Equal(t, all[0], d.Min, "digest: Min")
	assert.Equal(t, all[4999], d.Max, "digest: Max")
	assert.Equal(t, sum/5000, d.Average(), "digest: Average")

	for _, q := range []float64{0, 0.5, 0.9, 0.99, 0.999, 1} {
		want := all[min(int(q*5000), 4999)]
		got, ok := d.Quantile(q)
		require.True(t, ok, "Quantile(%v)", q)
		assert.GreaterOrEqual(t, got, want-want/16-1, "Quantile(%v)", q)
		assert.LessOrEqual(t, got, want+want/16+1, "Quantile(%v)", q)
	}

	sumOfBoth := (&Summary{}).Digest()
	sumOfBoth.Merge(d)
	sumOfBoth.Merge(d)
	assert.Equal(t, int64(10000), sumOfBoth.Count, "merged digest: Count")
	assert.Equal(t, d.Min, sumOfBoth.Min, "merged digest: Min")
	assert.Equal(t, 2*d.Sum, sumOfBoth.Sum, "merged digest: Sum")

	s.Reset()
	d = s.Digest()
	_, ok := d.Quantile(0.5)
	assert.False(t, ok, "digest after Reset")
	assert.Zero(t, d.Count, "digest after Reset: Count")
	assert.Zero(t, d.Sum+d.Min+d.Max+d.Average(), "digest after Reset")
}

func TestRegistryWritesPrometheusFormat(t *testing.T) {
	var s Summary
	n := 0.0
	r := NewRegistry(func() []Sample {
		n++
		return []Sample{
			{Name: "znode_count", Value: n},
			{Name: "readlatency", Kind: Detailed, Digest: s.Digest()},
			{Name: "fsynctime", Kind: Basic, Digest: (&Summary{}).Digest()},
			{Name: "commit_count", Kind: Counter, Value: 3},
			{Name: "quota", Key: "a", Value: 1e9},
			{Name: "quota", Key: "b", Value: -1},
		}
	})
	s.Observe(2 * time.Millisecond)

	for i := 1; i <= 2; i++ {
		var b bytes.Buffer
		r.Write(&b)
		want := fmt.Sprintf("# TYPE znode_count gauge\nznode_count %d\n# TYPE readlatency summary\nreadlatency{quantile=\"0.5\"} 2\nreadlatency{quantile=\"0.9\"} 2\nreadlatency{quantile=\"0.99\"} 2\n"+
			"readlatency_count 1\nreadlatency_sum 2\n# TYPE fsynctime summary\nfsynctime{quantile=\"0.5\"} NaN\nfsynctime_count 0\nfsynctime_sum 0\n# TYPE commit_count counter\ncommit_count 3\n"+
			"# TYPE quota gauge\nquota{key=\"a\"} 1000000000\nquota{key=\"b\"} -1\n", i)
		assert.True(t, strings.HasPrefix(b.String(), want), "Prometheus output: got %q, want the prefix %q", b.String(), want)
		assert.Contains(t, b.String(), "\ngo_goroutines ", "Prometheus output")
	}
}

func BenchmarkObserve(b *testing.B) {
	var s Summary
	b.RunParallel(func(pb *testing.PB) {
		for d := time.Duration(1); pb.Next(); d += 37 {
			s.Observe(d & (1<<20 - 1))
		}
	})
}
