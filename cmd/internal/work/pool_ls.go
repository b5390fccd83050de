package work

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

func newPoolLs(a *cli.App) *cobra.Command {
	var states []string

	cmd := &cobra.Command{
		Use:     "ls PATH [--state STATE,…]",
		Aliases: []string{"list"},
		Short:   "List the tasks of a pool, or the members of shard keys",
		Long: `List the tasks of a pool that have not completed successfully, in scheduling order.

A task's state is waiting (not assigned to a worker), ready (assigned but not started), running,
done or dead (permanently failed). -o wide adds each task's input, and JSON output has its first 200
characters. A done task has no input any more. On a terminal, dead tasks always show their input,
and the WHY column also says why a task cannot start. For example, "needs tags gpu" means that no
worker has that tag.

On the path of 'pool shard', list each key, the member that runs it, and since when. A key without
a member may be missing from the list.`,
		Example: `  zooctl pool ls /jobs
  zooctl pool ls /jobs --state dead -o json`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData), spec.IfEmpty("no task in these states; use --state to select other states")),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			return runPoolOp(a, cmd, path, func(ctx context.Context, conn *ops.Conn) error {
				lines, err := pool.List(ctx, conn, path, states)
				if isOtherLayout(err) && !cmd.Flags().Changed("state") {
					return listShardKeys(ctx, a, conn, path, err)
				}
				if err != nil {
					return err
				}

				showsEveryInput := a.IO.Output == "wide" || display.IsStructured(a.IO.Output) || (a.IO.Output == "table" && a.IO.Terminal)
				if showsEveryInput {
					if err := pool.ReadInputs(ctx, conn, path, lines); err != nil {
						return err
					}
				}

				var backlog *waitreason.Backlog
				forPeople := a.IO.Terminal && !display.IsStructured(a.IO.Output)
				if forPeople && slices.ContainsFunc(lines, func(l pool.Line) bool { return l.State == "waiting" || l.State == "ready" }) {
					backlog, _ = waitreason.ReadBacklog(ctx, conn, path) // the list is useful without the reasons
				}

				return a.IO.Print(tasksView(a, lines, backlog))
			})
		},
	}

	cmd.Flags().StringSliceVar(&states, "state", []string{"waiting", "ready", "running", "dead"}, "list tasks in these `STATES`: "+strings.Join(pool.States(), ", "))
	spec.Choices(cmd.Flags(), "state", pool.States()...)

	return cmd
}

// tasksView returns the result of 'pool ls'. backlog may be nil.
//
// On a terminal, dead tasks get a table of their own. Only they show an input, and its column would leave no room for
// the reasons of the other tasks.
func tasksView(a *cli.App, lines []pool.Line, backlog *waitreason.Backlog) render.View {
	// Dead tasks come last in the list.
	firstDead := slices.IndexFunc(lines, func(l pool.Line) bool { return l.State == "dead" })
	if a.IO.Terminal && a.IO.Output == "text" && firstDead > 0 {
		return render.Parts{Views: []render.View{tasksTable(a, lines[:firstDead], backlog), tasksTable(a, lines[firstDead:], backlog)}}
	}
	return tasksTable(a, lines, backlog)
}

func tasksTable(a *cli.App, lines []pool.Line, backlog *waitreason.Backlog) render.View {
	columns := []render.Column[pool.Line]{
		{Name: "task", Cell: func(l pool.Line) any { return l.Task }},
		{Name: "state", Cell: func(l pool.Line) any { return taskState(l.State) }},
		{Name: "worker", Cell: func(l pool.Line) any { return l.Worker }},
		{Name: "priority", Cell: func(l pool.Line) any { return l.Priority }},
		{Name: "failed tries", Cell: func(l pool.Line) any { return l.Failed }},
		{Name: "changed", Cell: func(l pool.Line) any { return l.Changed }},
		{Name: "tags", Cell: func(l pool.Line) any { return strings.Join(l.Tags, ",") }, Wide: true},
		{Name: "after", Cell: func(l pool.Line) any { return strings.Join(l.After, ",") }, Wide: true},
		{Name: "why", Cell: func(l pool.Line) any { return whyCell(backlog, l) }},
	}

	hasReason := slices.ContainsFunc(lines, func(l pool.Line) bool { return whyCell(backlog, l) != "" })
	if a.IO.Terminal && hasReason {
		columns = moveColumn(columns, "why", 2)
	}

	hasInput := slices.ContainsFunc(lines, func(l pool.Line) bool { return l.Input != "" })
	if a.IO.Output == "wide" || (a.IO.Terminal && hasInput) {
		input := func(l pool.Line) []byte { return inputOrProblem(l.Payload, l.Problem) }
		columns = withInputColumn(a, maxInputInTable, input, columns)
	}
	return render.Table[pool.Line]{Rows: render.Rows(lines), Columns: columns}
}

// whyCell returns why a task cannot start, followed by the reason for its last failure. backlog may be nil.
func whyCell(backlog *waitreason.Backlog, task pool.Line) string {
	if backlog != nil {
		if why, _ := backlog.Why(task); why != "" {
			return strings.TrimSuffix(why+"; "+task.Why, "; ")
		}
	}
	return task.Why
}

// isOtherLayout reports whether err says that a znode exists, but is not a pool.
func isOtherLayout(err error) bool {
	if _, requestFailed := errors.AsType[*ops.Error](err); requestFailed {
		return false
	}
	return errors.Is(err, ops.ErrNoNode) || errors.Is(err, recipes.ErrBadData)
}

// listShardKeys prints the keys of 'pool shard' at path. It returns notPool if path has another layout.
func listShardKeys(ctx context.Context, a *cli.App, conn *ops.Conn, path string, notPool error) error {
	keys, isShards, err := status.ShardKeys(ctx, conn, path)
	if err != nil {
		return err
	}
	if !isShards {
		return notPool
	}

	// The usual notice for an empty result is about tasks.
	if len(keys) == 0 && a.IO.Terminal && display.IsText(a.IO.Output) {
		a.IO.Notice(cli.Label("pool ls", path) + "no key has a member")
		return nil
	}

	return a.IO.Print(render.Table[status.ShardKey]{
		Rows: render.Rows(keys),
		Columns: []render.Column[status.ShardKey]{
			{Name: "key", Cell: func(k status.ShardKey) any { return k.Key }},
			{Name: "member", Cell: func(k status.ShardKey) any { return cmp.Or(k.Member, "-") }},
			{Name: "since", Cell: func(k status.ShardKey) any { return k.Since }},
		},
	})
}
