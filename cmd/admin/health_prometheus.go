package admin

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/ops/health"
)

// exported lists the server metrics of -o prometheus. Times have their unit in seconds.
var exported = []struct {
	name, kind, help, metric string
	unit                     float64
}{
	{"requests_total", "counter", "Requests that the server has received.", health.Received, 1},
	{"latency_seconds", "gauge", "Average latency of requests since the server has started.", health.AvgLatency, 1e-3},
	{"outstanding_requests", "gauge", "Requests that wait.", health.Outstanding, 1},
	{"connections", "gauge", "Connections of clients.", health.Connections, 1},
	{"watches", "gauge", "Watches of clients.", health.Watches, 1},
	{"znodes", "gauge", "Znodes.", health.Znodes, 1},
	{"ephemerals", "gauge", "Ephemeral znodes.", health.Ephemerals, 1},
	{"data_bytes", "gauge", "Size of paths and data of all znodes.", health.DataSize, 1},
	{"fsync_seconds", "gauge", "Average time of an fsync since the server has started.", health.AvgFsync, 1e-3},
}

// labelValue escapes the three characters that are special in a Prometheus label.
var labelValue = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// metricsOf writes a sample as Prometheus reads it.
func metricsOf(s *health.Sample, v health.Verdict) string {
	var b strings.Builder
	head := func(name, kind, help string) {
		fmt.Fprintf(&b, "# HELP zooctl_%s %s\n# TYPE zooctl_%s %s\n", name, help, name, kind)
	}
	row := func(name string, x *health.Server, more string, value float64) {
		fmt.Fprintf(&b, "zooctl_%s{server=\"%s\"%s} %s\n", name, labelValue.Replace(x.Address), more, strconv.FormatFloat(value, 'g', -1, 64))
	}
	head("health", "gauge", "0 for a healthy ensemble, 1 for a degraded one, 2 for one that is down.")
	fmt.Fprintf(&b, "zooctl_health %d\n", v.Level)
	head("up", "gauge", "1 if the server opens sessions.")
	for i := range s.Servers {
		up := 0.0
		if s.Servers[i].Err == nil {
			up = 1
		}
		row("up", &s.Servers[i], "", up)
	}
	head("role", "gauge", "1 for the role that the server has.")
	for i := range s.Servers {
		if x := &s.Servers[i]; x.Role != "" {
			row("role", x, fmt.Sprintf(`,role="%s"`, labelValue.Replace(string(x.Role))), 1)
		}
	}
	for _, m := range exported {
		head(m.name, m.kind, m.help)
		for i := range s.Servers {
			if value, ok := s.Servers[i].Metrics[m.metric]; ok {
				row(m.name, &s.Servers[i], "", value*m.unit)
			}
		}
	}
	return b.String()
}
