package work

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/report/partial"
)

// reportPartialProgress warns that a command had already handled n items when it failed with err. noun and
// pastTense describe the work, as in "item" and "deleted". It prints nothing if err is nil or n is 0.
func reportPartialProgress(ctx context.Context, a *cli.App, cmd *cobra.Command, err error, n int, noun, pastTense string) {
	if err != nil && n > 0 {
		a.Warn(partial.Message(ctx, cli.CommandName(cmd), a.Path(cmd.Flags().Arg(0)), partial.CountPhrase(n, noun, pastTense), err))
	}
}
