package main

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// unit determines how a value is formatted.
type unit int

const (
	perSecond unit = iota // operations per second
	seconds               // a duration
	memoryUse             // in bytes
	cpuShare              // fraction of one CPU core
	count                 // requests or round trips, possibly an average
)

// sample is one measured value for one table row.
type sample struct {
	row     string
	unit    unit
	value   float64
	details []time.Duration // optional; for a rate: p50, p99 and server CPU time per request; for a p50 latency: p99 and maximum
}

// sampleSet holds samples of one of the things being compared: a server engine (embedded or Apache), a
// command or a proxy route. It usually covers one round.
type sampleSet struct {
	title       string // column heading, such as the engine's name and version
	javaVersion string // Java version, for Apache
	samples     []sample
}

func (s *sampleSet) add(row string, u unit, v float64, notes ...time.Duration) {
	s.samples = append(s.samples, sample{row, u, v, notes})
}

// results holds the samples of all rounds, by engine. Benchmarks that compare commands or proxy routes use
// their titles in place of engine names.
type results struct {
	rows        []string // row names in insertion order
	titles      map[string]string
	javaVersion string
	values      map[string]map[string][]sample // by engine and row, in the order of measurement
}

func (r *results) add(engine string, f *sampleSet) {
	if r.values == nil {
		r.titles = make(map[string]string)
		r.values = make(map[string]map[string][]sample)
	}
	if r.values[engine] == nil {
		r.values[engine] = make(map[string][]sample)
	}

	r.titles[engine] = f.title
	if f.javaVersion != "" {
		r.javaVersion = f.javaVersion
	}

	for _, x := range f.samples {
		if !slices.Contains(r.rows, x.row) {
			r.rows = append(r.rows, x.row)
		}
		r.values[engine][x.row] = append(r.values[engine][x.row], x)
	}
}

// table renders the results as Markdown, with one column per engine, and a ratio column if there are two
// engines.
func (r *results) table(engines []string) string {
	if len(r.rows) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("| three servers |")
	for _, e := range engines {
		fmt.Fprintf(&b, " %s |", r.titles[e])
	}
	rule := strings.Repeat("---|", len(engines)+1)
	if len(engines) == 2 {
		b.WriteString(" ratio |")
		rule += "---|"
	}
	b.WriteString("\n|" + rule + "\n")

	for _, row := range r.rows {
		fmt.Fprintf(&b, "| %s |", row)
		var columns [][]float64
		for _, e := range engines {
			fs := r.values[e][row]
			columns = append(columns, valuesOf(fs))
			fmt.Fprintf(&b, " %s |", formatCell(fs))
		}
		if len(columns) == 2 {
			fmt.Fprintf(&b, " %s |", formatMedianRatio(columns[0], columns[1]))
		}
		b.WriteString("\n")
	}
	return b.String()
}

func valuesOf(fs []sample) []float64 {
	var all []float64
	for _, f := range fs {
		all = append(all, f.value)
	}
	return all
}

// formatCell formats a table cell: the median of the samples from all rounds, followed by the medians of
// their latency and CPU details.
func formatCell(fs []sample) string {
	if len(fs) == 0 {
		return "–"
	}

	text := fs[0].unit.format(median(valuesOf(fs)))
	var notes []string
	for i, name := range []string{"p50", "p99", "CPU"} {
		var all []float64
		for _, f := range fs {
			if i < len(f.details) {
				all = append(all, f.details[i].Seconds())
			}
		}
		if len(all) > 0 {
			notes = append(notes, name+" "+seconds.format(median(all)))
		}
	}

	if len(notes) > 0 {
		text += " (" + strings.Join(notes, ", ") + ")"
	}
	return text
}

func ratios(a, b []float64) []float64 {
	var all []float64
	for i := range min(len(a), len(b)) {
		all = append(all, a[i]/b[i])
	}
	return all
}

// formatMedianRatio formats the median of a[i]/b[i], with the minimum and maximum if there are several pairs.
func formatMedianRatio(a, b []float64) string {
	all := ratios(a, b)
	switch len(all) {
	case 0:
		return "–"
	case 1:
		return formatRatio(all[0])
	}
	return fmt.Sprintf("**%s** (%s–%s)", formatRatio(median(all)), formatRatio(slices.Min(all)), formatRatio(slices.Max(all)))
}

// median returns the median of values, or NaN if there are none.
func median(values []float64) float64 {
	s := slices.Sorted(slices.Values(values))
	switch n := len(s); {
	case n == 0:
		return math.NaN()
	case n%2 == 1:
		return s[n/2]
	default:
		return (s[n/2-1] + s[n/2]) / 2
	}
}

// quantile returns the q-quantile of sorted, or 0 if it is empty.
func quantile(sorted []time.Duration, q float64) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[min(int(q*float64(len(sorted))), len(sorted)-1)]
}

// formatRatio formats a ratio with up to three decimals. Ratios from 0.01 to 99 get two significant digits.
func formatRatio(x float64) string {
	switch {
	case math.IsNaN(x) || math.IsInf(x, 0):
		return "–"
	case x >= 9.95:
		return fmt.Sprintf("%.0f", x)
	case x >= 0.995:
		return fmt.Sprintf("%.1f", x)
	case x >= 0.0995:
		return fmt.Sprintf("%.2f", x)
	default:
		return fmt.Sprintf("%.3f", x)
	}
}

func (u unit) format(v float64) string {
	switch u {
	case perSecond:
		return formatCount(v) + "/s"
	case seconds:
		switch ms := v * 1000; {
		case ms < 1:
			return fmt.Sprintf("%.3f ms", ms)
		case ms < 10:
			return fmt.Sprintf("%.2f ms", ms)
		case ms < 100:
			return fmt.Sprintf("%.1f ms", ms)
		default:
			return fmt.Sprintf("%.0f ms", ms)
		}
	case cpuShare:
		return fmt.Sprintf("%.2f %% of a core", 100*v)
	case count:
		if v >= 10 || v == 0 {
			return formatCount(v)
		}
		return strings.TrimSuffix(formatRatio(v), ".0")
	default:
		return fmt.Sprintf("%.0f MiB", v/(1<<20))
	}
}

// formatCount formats an integer with three significant digits and thousands separators.
func formatCount(v float64) string {
	if v >= 1000 {
		scale := math.Pow(10, math.Floor(math.Log10(v))-2)
		v = math.Round(v/scale) * scale
	}
	s := fmt.Sprintf("%.0f", v)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
