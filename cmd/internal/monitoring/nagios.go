// Package monitoring writes the formats of Nagios and Prometheus.
package monitoring

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
)

// The values of --output.
const (
	FormatPrometheus = "prometheus"
	FormatNagios     = "nagios"
)

// The exit codes of plugins.
const (
	CodeOK = iota
	CodeWarning
	CodeCritical
	CodeUnknown
)

var states = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// Nagios prints the line of a plugin, and returns its exit code. figures is the performance data, or "".
func Nagios(a *cli.App, code int, text, figures string) error {
	text = Plain(text)
	if figures != "" {
		text += " | " + figures
	}
	if _, err := fmt.Fprintf(a.Out, "ZOOKEEPER %s - %s\n", states[code], text); err != nil {
		return err
	}
	return cli.Exit(code)
}

// Unknown reports that the check itself has failed.
func Unknown(a *cli.App, err error) error { return Nagios(a, CodeUnknown, a.Explain(err).Reason, "") }

// Plain removes line breaks, control characters and "|", which starts the performance data of a plugin.
func Plain(text string) string {
	return render.Escape(strings.NewReplacer("|", "/", "\n", " ", "\r", " ").Replace(text))
}

// Label turns text into a label for performance data. Some readers refuse labels with spaces or quotes.
func Label(text string) string {
	return strings.NewReplacer(" ", "_", "=", "_", "'", "_").Replace(Plain(text))
}

// FailAsPlugin makes usage errors with -o nagios exit as UNKNOWN. Nagios shows the first line of stdout, and
// takes exit codes above 3 for a missing plugin.
func FailAsPlugin(a *cli.App, cmd *cobra.Command) {
	explain := func(err error) error {
		if err == nil || !asksForNagios(a.Line.Words) {
			return err
		}
		return Unknown(a, err)
	}
	cmd.PersistentPreRunE = func(cmd *cobra.Command, words []string) error {
		return explain(cmd.Root().PersistentPreRunE(cmd, words))
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return explain(a.FlagError(cmd, err)) })
}

// asksForNagios looks for -o nagios, also in a line with wrong flags.
func asksForNagios(words []string) bool {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	format := flags.StringP("output", "o", "", "")
	_ = flags.Parse(words) // the error of the line is reported already
	return *format == FormatNagios
}
