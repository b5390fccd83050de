package monitoring

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// labelEscaper escapes the three characters that are special in a label.
var labelEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// Metrics builds output in the Prometheus text exposition format. Every metric name gets the prefix
// "zooctl_".
type Metrics struct{ strings.Builder }

// WriteHeader writes the HELP and TYPE lines of a metric. kind is "gauge" or "counter".
func (m *Metrics) WriteHeader(name, kind, help string) {
	fmt.Fprintf(m, "# HELP zooctl_%s %s\n# TYPE zooctl_%s %s\n", name, help, name, kind)
}

// WriteSample writes one sample. labels holds alternating label names and values; the values are escaped.
func (m *Metrics) WriteSample(name string, value float64, labels ...string) {
	var pairs []string
	for pair := range slices.Chunk(labels, 2) {
		pairs = append(pairs, pair[0]+`="`+labelEscaper.Replace(strings.ToValidUTF8(pair[1], "\uFFFD"))+`"`)
	}
	if len(pairs) > 0 {
		name += "{" + strings.Join(pairs, ",") + "}"
	}
	fmt.Fprintf(m, "zooctl_%s %s\n", name, strconv.FormatFloat(value, 'g', -1, 64))
}
