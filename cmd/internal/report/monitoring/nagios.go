// Package monitoring writes the formats of Nagios and Prometheus.
package monitoring

import (
	"fmt"
	"io"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/render"
)

// The values of --output.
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

// Nagios prints a plugin status line and returns code as a [failure.Exit] error. perfData is the performance
// data, or "".
func Nagios(out io.Writer, code int, text, perfData string) error {
	text = Plain(text)
	if perfData != "" {
		text += " | " + perfData
	}
	if _, err := fmt.Fprintf(out, "ZOOKEEPER %s - %s\n", states[code], text); err != nil {
		return err
	}
	return failure.Exit(code)
}

// Unknown reports that the check itself has failed.
func Unknown(out io.Writer, reason string) error { return Nagios(out, CodeUnknown, reason, "") }

// Plain removes line breaks, control characters and "|", which starts the performance data of a plugin.
func Plain(text string) string {
	return render.Escape(strings.NewReplacer("|", "/", "\n", " ", "\r", " ").Replace(text))
}

// Label turns text into a label for performance data. Some readers refuse labels with spaces or quotes.
func Label(text string) string {
	return strings.NewReplacer(" ", "_", "=", "_", "'", "_").Replace(Plain(text))
}
