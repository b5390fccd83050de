// Package monitoring writes Nagios plugin output and Prometheus metrics.
package monitoring

import (
	"fmt"
	"io"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
)

// The --output formats that this package implements.
const (
	FormatPrometheus = "prometheus"
	FormatNagios     = "nagios"
)

// Nagios plugin exit codes.
const (
	CodeOK = iota
	CodeWarning
	CodeCritical
	CodeUnknown
)

var states = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// WriteNagiosStatus prints a plugin status line and returns code as a [failure.Exit] error. perfData is the performance
// data, or "".
func WriteNagiosStatus(out io.Writer, code int, text, perfData string) error {
	text = SanitizeNagiosText(text)
	if perfData != "" {
		text += " | " + perfData
	}
	if _, err := fmt.Fprintf(out, "ZOOKEEPER %s - %s\n", states[code], text); err != nil {
		return err
	}
	return failure.Exit(code)
}

// WriteNagiosUnknown prints an UNKNOWN status line, which means that the check itself failed.
func WriteNagiosUnknown(out io.Writer, reason string) error {
	return WriteNagiosStatus(out, CodeUnknown, reason, "")
}

// SanitizeNagiosText makes text safe for a status line. It replaces line breaks, control characters and "|",
// which would start the performance data.
func SanitizeNagiosText(text string) string {
	return render.Escape(strings.NewReplacer("|", "/", "\n", " ", "\r", " ").Replace(text))
}

// PerfDataLabel converts text to a label for Nagios performance data. Some parsers reject labels that contain
// spaces or quotes.
func PerfDataLabel(text string) string {
	return strings.NewReplacer(" ", "_", "=", "_", "'", "_").Replace(SanitizeNagiosText(text))
}
