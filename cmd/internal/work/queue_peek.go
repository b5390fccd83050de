package work

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/recipes/queue"
)

func newQueuePeek(a *cli.App) *cobra.Command {
	var flags queueFlags

	cmd := &cobra.Command{
		Use:        "peek PATH",
		Aliases:    []string{"head"},
		SuggestFor: []string{"get"},
		Short:      "Print the next item of a queue without taking it",
		Long: `Print the next item in a queue without removing it.

Exit codes:
  75  no item is available`,
		Example: `  zooctl queue peek /todo
  zooctl queue peek /todo -o json`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runQueueOp(a, cmd, a.Shell.Path(args[0]), flags, func(ctx context.Context, q *queue.Queue) error {
				e, data, err := q.Peek(ctx)
				if err != nil {
					return err
				}
				return a.IO.Print(render.Data{Items: []render.Datum{{Bytes: data, Value: itemJSON{Path: e.Path, Payload: render.Bytes(data)}}}})
			})
		},
	}

	flags.addFlags(cmd)

	return cmd
}
