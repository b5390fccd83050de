// Package zkcli is a drop-in replacement for Apache ZooKeeper's zkCli.sh, for scripts that parse its output. It has the
// same flags, commands, stdout and exit codes. zooctl's native commands are in the other packages.
package zkcli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// Catalog lists the commands of this package.
var Catalog = catalog.List{{Name: "zkcli", New: newZkCli}}

func newZkCli(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "zkcli [-server SERVERS] [COMMAND [ARG…]]",
		Short: "Emulate zkCli.sh",
		Long: `Emulate zkCli.sh, with the same flags, commands and output.

Without COMMAND, zooctl reads one command per line from stdin. 'zooctl server shim' creates a
zkCli.sh script that runs this emulation.

Exit codes:
  1   the command has failed`,
		Example: `  zooctl zkcli -server zk1:2181 ls /
  zooctl zkcli -server zk1:2181 < commands.txt`,
		Hidden:             true,
		DisableFlagParsing: true, // zkCli.sh's long flags have a single dash
		Annotations:        spec.Reads(spec.Word.ZeroOrMore(), spec.ExitCodes(exit.No, exit.NoProgram)),
		RunE: func(cmd *cobra.Command, args []string) error {
			o, err := parseOptions(args)
			if err != nil {
				return cli.UsageErrorf(cmd, "%v", err)
			}

			status := run(cmd.Context(), a, o)
			if cause := context.Cause(cmd.Context()); cause != nil {
				return cause
			}
			return cli.Exit(status)
		},
	}
}
