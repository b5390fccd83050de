package admin

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
	"github.com/zooctl/zooctl/ops/health"
)

// sample returns the health of two servers. One reports several metrics. The other is down, and its address and error
// contain characters that need escaping.
func sample() (*health.Picture, health.Verdict) {
	s := &health.Sample{Servers: []health.Server{
		{Address: "zk1:2181", Role: health.Leader, Metrics: health.Metrics{health.Received: 12, health.AvgLatency: 0.5, health.DataSize: 1 << 40, health.AvgFsync: 3}},
		{Address: "a\"b\\c\nd|e'f g=h:2181", Err: errors.New("connection refused | 'x'=1\nmore"), Metrics: health.Metrics{health.Received: 1}},
	}}
	return s.Picture(), health.Judge(s, nil)
}

func TestPrometheusOutputIsParsable(t *testing.T) {
	s, v := sample()
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(verdictMetrics("prod", v.Level) + serverMetrics(s)))
	require.NoError(t, err)

	value := func(name string, i int) float64 {
		m := families[name].GetMetric()[i]
		return m.GetGauge().GetValue() + m.GetCounter().GetValue()
	}

	for name, want := range map[string]float64{
		"zooctl_health": 1, "zooctl_up": 1, "zooctl_requests_total": 12, "zooctl_latency_seconds": 0.0005, "zooctl_data_bytes": 1 << 40,
	} {
		assert.Equal(t, want, value(name, 0), "first sample of %s", name)
	}
	assert.Zero(t, value("zooctl_up", 1), "zooctl_up of the server that is down")
	assert.Equal(t, s.Servers[1].Address, families["zooctl_up"].GetMetric()[1].GetLabel()[0].GetValue(), "label of the server that is down")
}

// pluginOutput matches the format in the Monitoring Plugins guidelines: text, "|", and then label=value[unit] pairs.
var pluginOutput = regexp.MustCompile(`^[^|\n]+ \| ([^ '=|]+=-?[0-9.]+(|s|us|ms|%|B|KB|MB|TB|c)( |$))+$`)

func TestHealthOutputForNagiosHasValidPluginSyntax(t *testing.T) {
	s, v := sample()
	assert.Regexp(t, pluginOutput, monitoring.SanitizeNagiosText(nagiosSummary(s, v))+" | "+nagiosPerfData(s), "Nagios output")
}
