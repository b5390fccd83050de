package admin

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// serverLoad is the load of one server between two samples.
type serverLoad struct {
	Time        time.Time   `json:"time"`
	Server      string      `json:"server"`
	Role        string      `json:"role,omitempty"`
	Requests    metricValue `json:"requestsPerSecond"`
	Latency     metricValue `json:"latencyMs"`
	Outstanding metricValue `json:"outstanding"`
	Connections metricValue `json:"connections"`
	Watches     metricValue `json:"watches"`
	Behind      metricValue `json:"behind"` // transactions behind the most advanced server
	Error       string      `json:"error,omitempty"`
	Unasked     int         `json:"unasked,omitempty"` // number of members that were not queried and so have no row

	lacksQuorum bool // the server is running but not serving; only the full-screen view distinguishes this from "down"
}

// metricValue is the value of a metric, or NaN if the server did not report it.
type metricValue float64

// unreported is a metric that the server did not report.
var unreported = metricValue(math.NaN())

func metricIfKnown(value float64, ok bool) metricValue {
	if !ok {
		return unreported
	}
	return metricValue(value)
}

// MarshalJSON writes null for a missing metric.
func (v metricValue) MarshalJSON() ([]byte, error) { return []byte(v.text("null")), nil }

// String formats v for a table.
func (v metricValue) String() string { return v.text("-") }

// milliseconds is like String, but adds the unit.
func (v metricValue) milliseconds() string {
	if math.IsNaN(float64(v)) {
		return v.String()
	}
	return v.String() + "ms"
}

func (v metricValue) text(missing string) string {
	if math.IsNaN(float64(v)) {
		return missing
	}
	digits := 0
	if v < 10 && v != metricValue(math.Trunc(float64(v))) {
		digits = 2
	}
	return strconv.FormatFloat(float64(v), 'f', digits, 64)
}

// compare sorts high values first and missing ones last.
func (v metricValue) compare(other metricValue) int { return cmp.Compare(float64(other), float64(v)) }

// serverLoads computes the load of each server between the samples earlier and s.
func serverLoads(s, earlier *health.Picture) []serverLoad {
	var newest int64
	for _, x := range s.Servers {
		newest = max(newest, x.Zxid)
	}

	unasked := s.Unasked()
	// Without the leader's zxid, a server that was not queried may be ahead of newest.
	leaderKnown := len(s.Leaders()) > 0

	all := make([]serverLoad, len(s.Servers))
	for i := range s.Servers {
		x, before := &s.Servers[i], &health.Server{}
		j := slices.IndexFunc(earlier.Servers, func(y health.Server) bool { return y.Address == x.Address && y.ID == x.ID })
		if j >= 0 {
			before = &earlier.Servers[j]
		}

		metric := func(name string) metricValue {
			v, ok := x.Metrics[name]
			return metricIfKnown(v, ok)
		}

		l := serverLoad{
			Time:        s.Time,
			Server:      x.Address,
			Role:        string(x.Role),
			Outstanding: metric(health.Outstanding),
			Connections: metric(health.Connections),
			Watches:     metric(health.Watches),
			Behind:      unreported,
			Unasked:     unasked,
		}

		l.Requests = metricIfKnown(x.Rate(before, health.Received))
		latency, ok := x.Latency(before)
		l.Latency = metricIfKnown(float64(latency)/float64(time.Millisecond), ok && len(before.Metrics) > 0)

		// The counter of a zxid restarts in each epoch, so only zxids of the same epoch can be subtracted.
		if x.Zxid != 0 && x.Zxid>>32 == newest>>32 && (unasked == 0 || leaderKnown) {
			l.Behind = metricValue(newest - x.Zxid)
		}

		if x.Err != nil {
			l.Role, l.Error = strings.TrimPrefix(roleCell(*x).Word, "-"), x.Err.Error()
			l.lacksQuorum = errors.Is(x.Err, ops.ErrNoQuorum)
			if errors.Is(x.Err, health.ErrSilent) {
				l.Role = "no answer"
			}
		}
		all[i] = l
	}
	return all
}

// loadColumns returns the columns of top's non-interactive output.
func loadColumns(terminal bool) []render.Column[serverLoad] {
	return []render.Column[serverLoad]{
		{
			Name: "time",
			Cell: func(l serverLoad) any {
				if terminal { // a relative time is useless in a stream
					return l.Time.Local().Format(time.TimeOnly)
				}
				return l.Time
			},
		},
		{Name: "server", Cell: func(l serverLoad) any { return l.Server }},
		{Name: "role", Cell: func(l serverLoad) any { return cmp.Or(l.Role, "-") }},
		{Name: "requests", Cell: func(l serverLoad) any { return l.Requests }},
		{
			Name: "latency",
			Cell: func(l serverLoad) any {
				if terminal {
					return l.Latency.milliseconds()
				}
				return l.Latency
			},
		},
		{Name: "outstanding", Cell: func(l serverLoad) any { return l.Outstanding }},
		{Name: "connections", Cell: func(l serverLoad) any { return l.Connections }},
		{Name: "watches", Cell: func(l serverLoad) any { return l.Watches }},
		{Name: "behind", Cell: func(l serverLoad) any { return l.Behind }},
	}
}
