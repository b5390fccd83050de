package znode

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/ops/backup"
)

// plannedStep is one row of dry-run output: an action on a znode, file or directory.
type plannedStep struct {
	Action string `json:"action"`
	Path   string `json:"path"`
}

func addDryRunFlag(cmd *cobra.Command, dryRun *bool) {
	cmd.Flags().BoolVar(dryRun, "dry-run", false, "print what would change, without changing anything")
}

// printDryRun calls run and prints the writes that it recorded in the dryrun.Log of ctx. It returns the error
// that the real command would fail with. run passes each planned step to report. Those steps determine the
// output order and supply the changes to local files, which the log does not record.
func printDryRun(ctx context.Context, a *cli.App, run func(report func(backup.Step)) error) error {
	var planned []dryrun.Write
	actions := map[backup.Action]dryrun.Action{backup.Create: dryrun.Create, backup.Change: dryrun.Change, backup.Delete: dryrun.Delete}
	failed := run(func(s backup.Step) { planned = append(planned, dryrun.Write{Action: actions[s.Action], Path: s.Path}) })

	// After a DiffersError, list every planned step so that the user sees which znodes differ.
	if _, differs := errors.AsType[*backup.DiffersError](failed); !differs {
		planned = inPlannedOrder(dryrun.From(ctx), planned)
	}

	steps := func(yield func(plannedStep, error) bool) {
		for _, w := range planned {
			if !yield(plannedStep{w.Action.String(), w.Path}, nil) {
				return
			}
		}
		if failed != nil {
			yield(plannedStep{}, failed)
		}
	}
	return a.IO.Print(render.Stream[plannedStep]{
		Events: steps,
		Columns: []render.Column[plannedStep]{
			{Name: "action", Cell: func(s plannedStep) any { return s.Action }},
			{Name: "path", Cell: func(s plannedStep) any { return render.Path(s.Path) }},
		},
	})
}

// inPlannedOrder returns the writes in log, plus the planned changes to local files (paths that start with
// "@"), in the order of planned. Writes that were not planned come first.
func inPlannedOrder(log *dryrun.Log, planned []dryrun.Write) []dryrun.Write {
	planned = slices.DeleteFunc(planned, func(w dryrun.Write) bool { return !log.Has(w) && !strings.HasPrefix(w.Path, "@") })
	plannedSet := make(map[dryrun.Write]struct{}, len(planned))
	for _, w := range planned {
		plannedSet[w] = struct{}{}
	}

	var others []dryrun.Write
	for w := range log.All() {
		if _, ok := plannedSet[w]; !ok {
			others = append(others, w)
		}
	}
	return slices.Insert(planned, 0, others...)
}
