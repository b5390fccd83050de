package work

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/sys/pipe"
)

// reportPartialProgress warns that a command had already handled n items when it failed with err. noun and
// pastTense describe the work, as in "item" and "deleted". It prints nothing if err is nil or n is 0.
func reportPartialProgress(ctx context.Context, a *cli.App, cmd *cobra.Command, err error, n int, noun, pastTense string) {
	if err != nil && n > 0 {
		a.IO.ErrorWarning(display.PartialProgress(ctx, cli.CommandName(cmd), a.Shell.Path(cmd.Flags().Arg(0)), display.CountPhrase(n, noun, pastTense), err))
	}
}

// isReaderGone reports whether err means that the reader of stdout has closed the pipe. That needs no
// report, because programs such as head do it on purpose.
func isReaderGone(err error) bool { return pipe.IsBroken(err) || errors.Is(err, io.ErrClosedPipe) }
