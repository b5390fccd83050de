package admin

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops/health"
)

// nagiosStates are the words for the exit codes of plugins.
var nagiosStates = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// nagiosUnknown is the Nagios exit code UNKNOWN.
const nagiosUnknown = 3

// failAsPlugin makes usage errors with -o nagios exit as UNKNOWN. Nagios shows the first line of stdout, and
// takes exit codes above 3 for a missing plugin.
func failAsPlugin(a *cli.App, cmd *cobra.Command) {
	explain := func(err error) error {
		if err == nil || !asksForNagios(a.Line.Words) {
			return err
		}
		return nagios(a, nil, health.Verdict{}, err)
	}
	args := cmd.Args
	cmd.Args = func(cmd *cobra.Command, words []string) error { return explain(args(cmd, words)) }
	cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return explain(a.Begin(cmd)) }
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return explain(a.FlagError(cmd, err)) })
}

// asksForNagios looks for -o nagios, also in a line with wrong flags.
func asksForNagios(words []string) bool {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	format := flags.StringP("output", "o", "", "")
	_ = flags.Parse(words) // the error of the line is reported already
	return *format == formatNagios
}

// nagios prints a verdict as plugins of Nagios do, and returns their exit code.
func nagios(a *cli.App, s *health.Sample, v health.Verdict, err error) error {
	var code int
	var text string
	if err != nil {
		code, text = nagiosUnknown, plain(a.Explain(err).Reason)
	} else {
		code, text = int(v.Level), summary(s, v)
		if figures := performance(s); figures != "" {
			text += " | " + figures
		}
	}
	if _, err := fmt.Fprintf(a.Out, "ZOOKEEPER %s - %s\n", nagiosStates[code], text); err != nil {
		return err
	}
	return cli.Exit(code)
}

// plain removes line breaks and "|", which starts the performance data of a plugin.
func plain(text string) string {
	return strings.NewReplacer("|", "/", "\n", " ", "\r", " ").Replace(text)
}

// label turns text into a label for performance data.
var label = strings.NewReplacer(" ", "_", "=", "_", "'", "_")

// summary describes the health of an ensemble in one line.
func summary(s *health.Sample, v health.Verdict) string {
	serving := 0
	for _, x := range s.Servers {
		if x.Err == nil {
			serving++
		}
	}
	text := fmt.Sprintf("%d of %d servers serve", serving, len(s.Servers))
	for _, t := range v.Troubles {
		text += "; "
		if t.Server != "" {
			text += t.Server + ": "
		}
		text += t.What
	}
	return plain(text)
}

// performance writes figures as label=value[unit], with spaces between. Some readers take labels with spaces or
// quotes for invalid.
func performance(s *health.Sample) string {
	var all []string
	for _, x := range s.Servers {
		for _, f := range []struct{ name, metric, unit string }{
			{"latency", health.AvgLatency, "ms"}, {"outstanding", health.Outstanding, ""}, {"connections", health.Connections, ""},
			{"requests", health.Received, "c"}, {"znodes", health.Znodes, ""}, {"size", health.DataSize, "B"}, {"fsync", health.AvgFsync, "ms"},
		} {
			if value, ok := x.Metrics[f.metric]; ok {
				all = append(all, fmt.Sprintf("%s_%s=%s%s", label.Replace(plain(x.Address)), f.name, strconv.FormatFloat(value, 'f', -1, 64), f.unit))
			}
		}
	}
	return strings.Join(all, " ")
}
