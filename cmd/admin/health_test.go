package admin

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
	"github.com/zooctl/zooctl/ops/health"
)

// sample has a server that tells much, and one with a hostile address that is down.
func sample() (*health.Picture, health.Verdict) {
	s := &health.Sample{Servers: []health.Server{
		{Address: "zk1:2181", Role: health.Leader, Metrics: health.Metrics{health.Received: 12, health.AvgLatency: 0.5, health.DataSize: 1 << 40, health.AvgFsync: 3}},
		{Address: "a\"b\\c\nd|e'f g=h:2181", Err: errors.New("connection refused | 'x'=1\nmore"), Metrics: health.Metrics{health.Received: 1}},
	}}
	return s.Picture(), health.Judge(s, nil)
}

func TestPrometheusReadsTheMetrics(t *testing.T) {
	s, v := sample()
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(verdictMetrics("prod", v.Level) + serverMetrics(s)))
	if err != nil {
		t.Fatal(err)
	}
	value := func(name string, i int) float64 {
		m := families[name].GetMetric()[i]
		return m.GetGauge().GetValue() + m.GetCounter().GetValue()
	}
	if value("zooctl_health", 0) != 1 || value("zooctl_up", 0) != 1 || value("zooctl_up", 1) != 0 || value("zooctl_requests_total", 0) != 12 ||
		value("zooctl_latency_seconds", 0) != 0.0005 || value("zooctl_data_bytes", 0) != 1<<40 {
		t.Errorf("%v", families)
	}
	if label := families["zooctl_up"].GetMetric()[1].GetLabel()[0].GetValue(); label != s.Servers[1].Address {
		t.Errorf("label %q", label)
	}
}

// A plugin's output is text, a bar, and figures as label=value[unit], by the guidelines of the Monitoring Plugins.
var pluginOutput = regexp.MustCompile(`^[^|\n]+ \| ([^ '=|]+=-?[0-9.]+(|s|us|ms|%|B|KB|MB|TB|c)( |$))+$`)

func TestNagiosReadsTheFigures(t *testing.T) {
	s, v := sample()
	if text := monitoring.SanitizeNagiosText(nagiosSummary(s, v)) + " | " + nagiosPerfData(s); !pluginOutput.MatchString(text) {
		t.Errorf("%q", text)
	}
}
