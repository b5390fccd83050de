package metrics

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"time"

	lib "github.com/VictoriaMetrics/metrics"
)

// Kind is the type of a sample.
type Kind uint8

// The kinds of samples. Basic is a summary that reports only the median. Detailed also reports the higher
// quantiles.
const (
	Gauge Kind = iota
	Counter
	Basic
	Detailed
)

// Sample is a metric value or summary, named as in Apache ZooKeeper.
type Sample struct {
	Name   string
	Key    string // value of the "key" label, or ""; samples with the same Name must be adjacent
	Kind   Kind
	Value  float64 // set for a gauge or counter
	Whole  bool    // the value is always an integer
	Digest *Digest // set for a summary
}

// Registry writes the samples of one server.
type Registry struct{ set *lib.Set }

// NewRegistry returns a registry that calls collect for each [Registry.Write].
func NewRegistry(collect func() []Sample) *Registry {
	r := &Registry{set: lib.NewSet()}
	r.set.RegisterMetricsWriter(func(w io.Writer) {
		out := &writer{Writer: w}
		for _, s := range collect() {
			out.writeSample(s)
		}
	})
	return r
}

// Write writes all samples, followed by the process metrics, in the Prometheus text format. It ignores write
// errors.
func (r *Registry) Write(w io.Writer) {
	r.set.WritePrometheus(w)
	lib.WriteProcessMetrics(w)
	lib.WriteFDMetrics(w)
}

// writer formats samples, with one TYPE line before each run of samples that share a name.
type writer struct {
	io.Writer
	lastName string // the name of the last sample
}

func (w *writer) writeSample(s Sample) {
	kind := map[Kind]string{Gauge: "gauge", Counter: "counter", Basic: "summary", Detailed: "summary"}[s.Kind]
	if s.Name != w.lastName {
		fmt.Fprintf(w, "# TYPE %s %s\n", s.Name, kind)
		w.lastName = s.Name
	}

	switch {
	case s.Digest != nil:
		w.writeSummary(s)
	case s.Key != "":
		w.writeValue(fmt.Sprintf("%s{key=%q}", s.Name, s.Key), s.Value)
	default:
		w.writeValue(s.Name, s.Value)
	}
}

// writeSummary writes a summary in milliseconds, as Apache ZooKeeper does. The quantiles of an empty summary are
// NaN.
func (w *writer) writeSummary(s Sample) {
	quantiles := []float64{0.5}
	if s.Kind == Detailed {
		quantiles = []float64{0.5, 0.9, 0.99}
	}

	for _, q := range quantiles {
		v := math.NaN()
		if d, ok := s.Digest.Quantile(q); ok {
			v = Millis(d)
		}
		w.writeValue(fmt.Sprintf("%s{quantile=\"%g\"}", s.Name, q), v)
	}

	w.writeValue(s.Name+"_count", float64(s.Digest.Count))
	w.writeValue(s.Name+"_sum", Millis(s.Digest.Sum))
}

func (w *writer) writeValue(name string, v float64) {
	fmt.Fprintf(w, "%s %s\n", name, strconv.FormatFloat(v, 'f', -1, 64))
}

// Millis returns d in milliseconds, with fractions.
func Millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
