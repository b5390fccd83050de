package health

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// parseMonitorReply parses the reply to the AdminServer's monitor command into s.
func parseMonitorReply(s *Server, text string) error {
	var reported map[string]any
	if err := json.Unmarshal([]byte(text), &reported); err != nil {
		return errNotZooKeeper
	}
	for name, value := range reported {
		s.setReportedValue(name, fmt.Sprint(value))
	}
	s.Metrics.normalizeNames()
	return nil
}

// parsePrometheusPage parses a Prometheus metrics page, with lines such as `fsynctime_sum 3.0`, into s.
func parsePrometheusPage(s *Server, text string) error {
	before := len(s.Metrics)
	for line := range strings.Lines(wholeLines(text)) {
		line = strings.TrimSpace(line)
		if end := strings.LastIndexByte(line, ' '); end > 0 && line[0] != '#' {
			s.setReportedValue(line[:end], line[end+1:])
		}
	}
	s.Metrics.normalizeNames()

	if len(s.Metrics) == before {
		return errNotZooKeeper
	}
	return nil
}

// setReportedValue stores a named value from mntr or an equivalent source.
func (s *Server) setReportedValue(name, value string) {
	switch {
	case name == "version" && s.Version == "":
		s.Version = shortVersion(value)
	case name == "server_state" && s.Role == "":
		s.Role = Role(value)
	}
	s.Metrics.put(strings.Replace(name, ",}", "}", 1), value)
}

// put stores a metric. It skips values that are not numbers: versions, states and NaN.
func (m Metrics) put(name, value string) {
	if v, err := strconv.ParseFloat(value, 64); err == nil && !math.IsNaN(v) && !math.IsInf(v, 0) {
		m[name] = v
	}
}

// normalizeNames adds the standard names sum_x, cnt_x and avg_x for each summary metric that a server with
// the Prometheus provider reports as x_sum and x_count.
func (m Metrics) normalizeNames() {
	for name, sum := range m {
		kind, ok := strings.CutSuffix(name, "_sum")
		count, counted := m[kind+"_count"]
		if !ok || !counted {
			continue
		}
		m["sum_"+kind], m["cnt_"+kind] = sum, count
		if count > 0 {
			m["avg_"+kind] = sum / count
		}
	}
}

// parseConfiguration parses the reply to the AdminServer's configuration command. It converts the keys to the
// names that conf uses, such as tick_time to tickTime.
func parseConfiguration(answer []byte) (map[string]string, error) {
	var reported map[string]any
	d := json.NewDecoder(bytes.NewReader(answer))
	d.UseNumber()
	if err := d.Decode(&reported); err != nil {
		return nil, errNotZooKeeper
	}

	conf := make(map[string]string)
	for name, value := range reported {
		first, rest, _ := strings.Cut(name, "_")
		for part := range strings.SplitSeq(rest, "_") {
			if part != "" {
				first += strings.ToUpper(part[:1]) + part[1:]
			}
		}
		if value != nil && name != "command" {
			conf[first] = fmt.Sprint(value)
		}
	}
	return conf, nil
}
