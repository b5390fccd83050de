package cmd

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
)

// reportUsageErrorsToNagios makes usage errors exit as UNKNOWN under -o nagios. Nagios shows the first line of stdout and
// treats exit codes above 3 as a missing plugin.
func reportUsageErrorsToNagios(a *cli.App, cmd *cobra.Command) {
	explain := func(err error) error {
		if err == nil || token.LineOf(cmd).Value("output") != monitoring.FormatNagios {
			return err
		}
		return monitoring.WriteNagiosUnknown(a.Out, a.Explain(err).Reason)
	}
	cmd.PersistentPreRunE = func(cmd *cobra.Command, words []string) error {
		return explain(cmd.Root().PersistentPreRunE(cmd, words))
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return explain(a.FlagError(cmd, err)) })
}
