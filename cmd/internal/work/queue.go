package work

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/queue"
)

const (
	listDeadLetters hints.Hint = "run `zooctl queue dead {queue}` to list the dead letters"
	listItems       hints.Hint = "pushing again may duplicate an item: run `zooctl queue ls {queue}` to list the unprocessed items"
)

// The counterparts of the queue commands that reject a pool.
const (
	countPoolTasks    hints.Hint = "run `zooctl pool status {pool}` to count its tasks"
	listDeadPoolTasks hints.Hint = "run `zooctl pool ls {pool} --state dead` to list its dead tasks"
	cancelPoolTasks   hints.Hint = "run `zooctl pool ls {pool}` to list its tasks, and `zooctl pool cancel {pool} --all` to cancel the unfinished ones"
	submitPoolTask    hints.Hint = "run `zooctl pool submit {pool} VALUE` to add a task"
	runPoolTasks      hints.Hint = "run `zooctl pool worker {pool} --until-empty -- COMMAND` to process its tasks"
)

func newQueue(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "queue",
		Short: "Share work items among several machines",
		Long: `Share a list of items among workers, without losing an item when a worker dies.

An item stays in the queue until a consumer has finished processing it, so delivery is
at-least-once. The first 'queue push' creates the queue. Consumers can start before the queue
exists, but the ls, len and dead subcommands exit with code 66 (not found). By default, queues are
compatible with kazoo's LockingQueue. Use --layout to share a queue with another client library.`,
		Example: `  zooctl queue push /todo --lines < todo.txt
  zooctl queue work /todo -j 4 --until-empty -- ./job.sh`,
		GroupID: cli.GroupRecipe,
	}, newQueuePush(a), newQueuePop(a), newQueueWork(a), newQueuePeek(a), newQueueLs(a), newQueueLen(a), newQueueDead(a), newQueueClear(a))
}

// queueFlags are the flags that select a queue's znode layout.
type queueFlags struct{ layout, lockPath string }

func (f *queueFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.layout, "layout", string(queue.Kazoo), "`LAYOUT`: the client library whose queue format to use: "+strings.Join(queue.Layouts(), ", "))
	spec.Choices(cmd.Flags(), "layout", queue.Layouts()...)
	spec.ZnodeVar(cmd.Flags(), &f.lockPath, "lock-path", "", "store the consumers' item locks below `PATH`; with Curator, use the consumers' lockPath")
}

func (f *queueFlags) location(path string) queue.Place {
	return queue.Place{Path: path, Layout: queue.Layout(f.layout), Locks: f.lockPath}
}

// arguments returns the command-line arguments that select the queue at path.
func (f *queueFlags) arguments(path string) []string {
	words := []string{path}
	if f.layout != string(queue.Kazoo) {
		words = append(words, "--layout", f.layout)
	}
	if f.lockPath != "" {
		words = append(words, "--lock-path", f.lockPath)
	}
	return words
}

// runQueueOp runs f on the queue at path, within --timeout.
func runQueueOp(a *cli.App, cmd *cobra.Command, path string, flags queueFlags, f func(ctx context.Context, q *queue.Queue) error) error {
	return wrapQueueError(cmd, path, a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		q, err := queue.Open(conn, flags.location(path))
		if err != nil {
			return err
		}
		return f(ctx, q)
	}))
}

// hintIfPool adds a hint that names the matching pool command if err says that path is a pool.
func hintIfPool(cmd *cobra.Command, path string, err error, counterpart hints.Hint) error {
	if !errors.Is(err, recipelayout.ErrIsPool) {
		return err
	}
	return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: cli.TrimPath(err, path), Hint: counterpart.With(path)}
}

// wrapQueueError adds the queue's path and, where possible, a hint to queue-specific errors. Other errors are
// returned unchanged.
func wrapQueueError(cmd *cobra.Command, path string, err error) error {
	if errors.Is(err, recipes.ErrHalted) || errors.Is(err, queue.ErrDeadLetter) {
		return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: cli.TrimPath(err, path), Hint: listDeadLetters.With(path)}
	}
	if errors.Is(err, queue.ErrClaimUnconfirmed) {
		return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err, Hint: "run the command again; this failure may count as one of the item's delivery attempts"}
	}
	if err == nil || !queue.Refused(err) {
		return err
	}
	if errors.Is(err, queue.ErrOptions) {
		return cli.UsageErrorf(cmd, "%v", err)
	}

	bad := &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: cli.TrimPath(err, path)}
	switch {
	case errors.Is(err, queue.ErrFull):
		bad.Hint, bad.HintFlag = "use -w TIME to wait for room, or --force to push anyway; the limits of the servers still apply", "wait"
	case errors.Is(err, queue.ErrTooLong):
		bad.Hint, bad.HintFlag = "use --force to push anyway; the limits of the servers still apply", "force"
	case errors.Is(err, queue.ErrEmpty):
		bad.Hint, bad.HintFlag = "no item is available now; use -w TIME to wait for one", "wait"
	case errors.Is(err, queue.ErrLayout):
		bad.Hint, bad.HintFlag = "use --layout to select the format of the client library that created the queue", "layout"
	}
	return bad
}
