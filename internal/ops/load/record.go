package load

import (
	"cmp"
	"math"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// recorder collects the latencies of a run.
type recorder struct {
	mu        sync.Mutex
	statsByOp map[Op]*opStats
}

// opStats holds the measurements for one kind of request. Latencies are in microseconds.
type opStats struct {
	latencies    *hdrhistogram.Histogram
	succeeded    int64
	failed       int64
	unsent       int64
	firstFailure string // error message of the first failed request
}

const (
	maxLatency        = time.Hour // the upper bound of a histogram
	significantDigits = 3         // significant digits of a latency
)

func newRecorder() *recorder { return &recorder{statsByOp: make(map[Op]*opStats)} }

func newOpStats() *opStats {
	return &opStats{latencies: hdrhistogram.New(1, maxLatency.Microseconds(), significantDigits)}
}

func (r *recorder) recordRequest(op Op, took time.Duration, count func(*opStats)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.statsByOp[op]
	if k == nil {
		k = newOpStats()
		r.statsByOp[op] = k
	}
	count(k)
	// RecordValue cannot fail, since the value is clamped to the range.
	_ = k.latencies.RecordValue(min(max(took, 0), maxLatency).Microseconds())
}

// recordCompleted records a completed request. The latency of a failed request counts too, because the client had to
// wait for it.
func (r *recorder) recordCompleted(op Op, took time.Duration, err error) {
	r.recordRequest(op, took, func(k *opStats) {
		if err == nil {
			k.succeeded++
			return
		}
		k.failed++
		if k.firstFailure == "" {
			k.firstFailure = err.Error()
		}
	})
}

// recordUnsent records a scheduled request that was never sent because the servers were too slow. waited is a lower
// bound on its latency.
func (r *recorder) recordUnsent(op Op, waited time.Duration) {
	r.recordRequest(op, waited, func(k *opStats) { k.unsent++ })
}

// Result holds the measurements of a run.
type Result struct {
	Plan     Plan       `json:"plan"`
	Seconds  float64    `json:"seconds"`
	Requests []Requests `json:"requests"` // one entry per request type, followed by the total
}

// All is the Op of the total, the last entry in Result.Requests.
const All Op = "all"

// Requests is the result for one kind of request. Latencies are in milliseconds.
type Requests struct {
	Op       Op       `json:"op"`
	Answered int64    `json:"answered"`
	Failed   int64    `json:"failed"`
	Unsent   int64    `json:"unsent"`        // scheduled but never sent, because the servers could not keep up
	Why      string   `json:"why,omitempty"` // error message of the first failed request
	Rate     float64  `json:"rate"`          // successful requests per second
	Mean     float64  `json:"meanMs"`
	P50      float64  `json:"p50Ms"`
	P90      float64  `json:"p90Ms"`
	P99      float64  `json:"p99Ms"`
	P999     float64  `json:"p999Ms"`
	Max      float64  `json:"maxMs"`
	Spread   []Bucket `json:"histogram"` // latency histogram
}

// Bucket is a latency histogram bucket. It counts the requests slower than the previous bucket's UpTo and no
// slower than its own.
type Bucket struct {
	UpTo  float64 `json:"upToMs"`
	Count int64   `json:"count"`
}

func (r *recorder) result(plan *Plan, took time.Duration) *Result {
	r.mu.Lock()
	defer r.mu.Unlock()

	result := &Result{Plan: *plan, Seconds: took.Seconds()}
	all := newOpStats()
	for _, op := range Ops {
		k := r.statsByOp[op]
		if k == nil {
			continue
		}
		result.Requests = append(result.Requests, k.summarize(op, took))
		all.latencies.Merge(k.latencies)
		all.succeeded += k.succeeded
		all.failed += k.failed
		all.unsent += k.unsent
		all.firstFailure = cmp.Or(all.firstFailure, k.firstFailure)
	}

	result.Requests = append(result.Requests, all.summarize(All, took))
	return result
}

func (s *opStats) summarize(op Op, took time.Duration) Requests {
	at := func(percentile float64) float64 { return millis(s.latencies.ValueAtPercentile(percentile)) }
	return Requests{
		Op:       op,
		Answered: s.succeeded,
		Failed:   s.failed,
		Unsent:   s.unsent,
		Why:      s.firstFailure,
		Rate:     float64(s.succeeded) / took.Seconds(),
		Mean:     s.latencies.Mean() / 1000,
		P50:      at(50),
		P90:      at(90),
		P99:      at(99),
		P999:     at(99.9),
		Max:      millis(s.latencies.Max()),
		Spread:   s.histogram(),
	}
}

func millis(micros int64) float64 { return float64(micros) / 1000 }

// histogram counts the latencies up to 1, 2, 5, 10, 20, 50 µs and so on. It leaves out empty buckets at
// both ends.
func (s *opStats) histogram() []Bucket {
	var buckets []Bucket
	limit := func(i int) int64 { return []int64{1, 2, 5}[i%3] * int64(math.Pow10(i/3)) }
	i := 0
	for _, bar := range s.latencies.Distribution() {
		if bar.Count == 0 {
			continue
		}

		for bar.To > limit(i) {
			i++
			if len(buckets) > 0 {
				buckets = append(buckets, Bucket{UpTo: millis(limit(i))})
			}
		}
		if len(buckets) == 0 {
			buckets = append(buckets, Bucket{UpTo: millis(limit(i))})
		}
		buckets[len(buckets)-1].Count += bar.Count
	}
	return buckets
}
