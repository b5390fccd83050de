package znode

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops/backup"
)

// plannedStep is what a command would do with a znode, a file or a folder.
type plannedStep struct {
	Action string `json:"action"`
	Path   string `json:"path"`
}

func addDryRun(cmd *cobra.Command, dryRun *bool) {
	cmd.Flags().BoolVar(dryRun, "dry-run", false, "change nothing, and print what would change")
}

// printSteps prints the steps that preview reports, as they come. Its error is why the command would fail.
func printSteps(ctx context.Context, a *cli.App, preview func(ctx context.Context, report func(backup.Step)) error) error {
	steps := func(yield func(plannedStep, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		more := true
		err := preview(ctx, func(s backup.Step) {
			if more = more && yield(plannedStep{s.Action.String(), s.Path}, nil); !more {
				cancel()
			}
		})
		if err != nil && more {
			yield(plannedStep{}, err)
		}
	}
	return a.Print(render.Stream[plannedStep]{Events: steps, Columns: []render.Column[plannedStep]{
		{Name: "action", Cell: func(s plannedStep) any { return s.Action }},
		{Name: "path", Cell: func(s plannedStep) any { return s.Path }},
	}})
}
