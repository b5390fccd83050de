package work

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const (
	tryAgain  hints.Hint = "choose another id; if the task has failed permanently, retry it with `zooctl pool submit {pool} --again ID`"
	listTasks hints.Hint = "submitting again may duplicate a task: run `zooctl pool ls {pool} --state waiting,ready,running,done,dead` to see which tasks were added"

	useQueueCommands hints.Hint = "run `zooctl queue ls {queue}` to list its items, or `zooctl queue work {queue} --until-empty -- COMMAND` to process them"
)

func newPool(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "pool",
		Short: "Spread tasks over workers on several machines",
		Long: `Spread tasks over workers on several machines, and collect their results.

Unlike a queue, a pool supports task dependencies, tags and stored results. One worker is elected as
the dispatcher. The dispatcher assigns each task to the least loaded worker, and reassigns the tasks
of workers that die, so execution is at-least-once. Results are kept until you run 'pool wait
--forget'. Give each run of a batch its own path, so that it does not meet the tasks of an
interrupted run.

init, submit and worker create the pool if it does not exist. The other commands exit with code 66
(not found) if the pool is missing.`,
		Example: `  run=/batches/$(zooctl counter next /runs) && zooctl pool submit "$run" --lines < jobs.txt
  zooctl pool worker "$run" -j 4 --until-empty -- ./job.sh
  zooctl pool wait "$run" -w 1h && zooctl rm -rf "$run"`,
		GroupID: cli.GroupRecipe,
	}, newPoolInit(a), newPoolSubmit(a), newPoolWorker(a), newPoolLs(a), newPoolStatus(a), newPoolWait(a), newPoolCancel(a), newPoolDrain(a), newPoolShard(a))
}

// runPoolOp runs f within --timeout, and adds the pool's path to its errors.
func runPoolOp(a *cli.App, cmd *cobra.Command, path string, f func(ctx context.Context, conn *ops.Conn) error) error {
	return wrapPoolError(cmd, path, a.Sessions.Do(cmd, f))
}

// wrapPoolError adds the command name and the pool's path to err, unless err already carries such context or has
// been reported.
func wrapPoolError(cmd *cobra.Command, path string, err error) error {
	_, named := errors.AsType[*ops.Error](err)
	_, done := errors.AsType[*cli.Failure](err)
	if _, ended := errors.AsType[cli.Reported](err); err == nil || named || done || ended {
		return err
	}

	bad := &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err}
	switch {
	case errors.Is(err, ops.ErrNodeExists):
		bad.Hint = tryAgain.With(path)
	case errors.Is(err, recipelayout.ErrIsQueue):
		bad.Hint = useQueueCommands.With(path)
	}
	return bad
}
