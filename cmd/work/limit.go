package work

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

// warnOfTimeout warns that --timeout does not limit each command, as it does in GNU parallel.
func warnOfTimeout(a *cli.App, cmd *cobra.Command) {
	if timeout := cmd.Flag("timeout"); timeout.Changed && !cmd.Flags().Changed("limit") {
		a.Notice(fmt.Sprintf("--timeout does not limit the command; to end it after %v, use --limit %[1]v", timeout.Value))
	}
}
