package summary

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Report is a snapshot of a Summary, in the form used for JSON output.
type Report struct {
	Type     string         `json:"type"` // always "summary"; distinguishes it from the proxy's other records
	Seconds  float64        `json:"seconds"`
	Sessions int64          `json:"sessions"` // number of sessions opened
	Events   int64          `json:"events"`
	Total    RequestMetrics `json:"total"` // all requests; a multi counts as one

	Rows    []Row            `json:"rows"`    // sorted by Count, descending
	Polling []Polling        `json:"polling"` // sorted by Repeats, descending
	Herds   []ThunderingHerd `json:"herds"`   // sorted by Largest, descending
}

// RowKey identifies a row by its operation or event type and its path pattern.
type RowKey struct {
	Op      string `json:"op"`
	Pattern string `json:"pattern,omitempty"`
}

// Row holds the metrics for one operation and path pattern. For an operation inside a multi, the byte counts
// include only the znode data.
type Row struct {
	RowKey
	RequestMetrics
}

// RequestMetrics holds request metrics. The latencies cover only requests that were answered.
type RequestMetrics struct {
	Count    int64            `json:"count"`
	Errors   map[string]int64 `json:"errors,omitempty"`
	Sent     int64            `json:"sent_bytes"`
	Received int64            `json:"received_bytes"`
	P50      Milliseconds     `json:"p50_ms,omitempty"`
	P99      Milliseconds     `json:"p99_ms,omitempty"`
	Max      Milliseconds     `json:"max_ms,omitempty"`
}

// Milliseconds is a duration in milliseconds, with microsecond precision.
type Milliseconds float64

func milliseconds(d time.Duration) Milliseconds { return Milliseconds(d.Microseconds()) / 1000 }

// Polling describes repeated reads that returned an unchanged result to the same session.
type Polling struct {
	RowKey

	Repeats  int64        `json:"repeats"`
	Interval Milliseconds `json:"interval_ms"` // mean time between reads
}

// ThunderingHerd describes changes that each woke many sessions.
type ThunderingHerd struct {
	RowKey

	Changes int64 `json:"changes"`
	Largest int64 `json:"most_sessions"` // the most sessions that one change woke
}

func (c *counters) metrics() RequestMetrics {
	l := &c.latencies
	return RequestMetrics{c.count, maps.Clone(c.errors), c.sentBytes, c.receivedBytes, milliseconds(l.quantile(0.5)), milliseconds(l.quantile(0.99)), milliseconds(l.longest)}
}

// Report returns the statistics collected so far.
func (s *Summary) Report() Report {
	s.mu.Lock()
	defer s.mu.Unlock()

	r := Report{
		Type:     "summary",
		Seconds:  float64(time.Since(s.startedAt).Milliseconds()) / 1000,
		Sessions: s.sessions,
		Events:   s.events,
		Total:    s.total.metrics(),
		Rows:     []Row{},
		Polling:  []Polling{},
		Herds:    []ThunderingHerd{},
	}
	for pattern, rows := range s.patterns.All() {
		r.add(pattern, *rows)
	}
	r.add("", s.rowsWithoutPath)

	slices.SortStableFunc(r.Rows, func(a, b Row) int { return cmp.Compare(b.Count, a.Count) })
	slices.SortStableFunc(r.Polling, func(a, b Polling) int { return cmp.Compare(b.Repeats, a.Repeats) })
	slices.SortStableFunc(r.Herds, func(a, b ThunderingHerd) int { return cmp.Compare(b.Largest, a.Largest) })
	return r
}

func (r *Report) add(pattern string, all rows) {
	for _, row := range all {
		subject := RowKey{row.name(), pattern}
		r.Rows = append(r.Rows, Row{subject, row.metrics()})
		if p := row.polls; p.count > 0 {
			r.Polling = append(r.Polling, Polling{subject, p.count, milliseconds(p.totalInterval / time.Duration(p.count))})
		}
		if h := row.herds; h.changes > 0 {
			r.Herds = append(r.Herds, ThunderingHerd{subject, h.changes, h.maxSessions})
		}
	}
}
