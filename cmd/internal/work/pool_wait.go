package work

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

const (
	keepMore        hints.Hint = "run `zooctl pool init {pool} --keep {most}` to store more of the output of future tasks"
	handleDeadTasks hints.Hint = "`zooctl pool ls {pool}` lists dead tasks, and `zooctl pool submit {pool} --again` retries them"
)

// taskResult is the JSON and YAML form of a task's result.
type taskResult struct {
	pool.Result
	render.Payload

	// The complete input of a dead task, as text or as base64.
	Input    *string `json:"input,omitempty"`
	InputB64 *string `json:"input_b64,omitempty"`
}

func newTaskResult(r pool.Result) taskResult {
	t := taskResult{Result: r, Payload: render.Bytes(r.Output)}
	if isDead(r) {
		input := render.Bytes(r.Payload)
		t.Input, t.InputB64 = input.Data, input.DataB64
	}
	return t
}

func isDead(r pool.Result) bool { return r.State == "dead" }

func isCut(r pool.Result) bool { return r.Cut > 0 }

func deadResults(list []pool.Result) []pool.Result {
	return slices.DeleteFunc(slices.Clone(list), func(r pool.Result) bool { return !isDead(r) })
}

// poolWait holds the flags and state of one 'pool wait' command.
type poolWait struct {
	pool.Waiter

	wait                       spec.Wait
	outputOnly, follow, forget bool
	separators                 display.SeparatorDetector
}

func newPoolWait(a *cli.App) *cobra.Command {
	var w poolWait

	cmd := &cobra.Command{
		Use:   "wait PATH [TASK…] [-w TIME]",
		Short: "Wait for tasks to finish, and show their results",
		Long: `Wait for the specified tasks (by default, all tasks) to finish, and show their results.

"All tasks" includes the tasks and results of earlier runs, so give each run of a batch its own
path. On a terminal, a progress bar shows the number of dead tasks, and the remaining time or why a
task cannot start. The results end with the input and failure reason of each dead task.

A pool stores only the last part of a task's output, up to the size set by 'pool init --keep'.
zooctl reports on stderr if output was truncated, or if the pool has no workers. It keeps waiting if
its session expires.

JSON and YAML output include the input of each dead task. With --text or --forget, other formats
show it on stderr, unless you pass --quiet.

--forget removes the results only at the end, also with --follow. It does so even if the exit code
is 1 or 65, or the reader of a pipe fails, so redirect the output to a file.

Exit codes:
  1   at least one task is dead (permanently failed)
  65  with --text, a task's output was truncated, and no task is dead`,
		Example: `  zooctl pool wait /jobs -w 1h
  # Add up the results of one run, in a pool of its own.
  run=/counts/$(zooctl counter next /runs)
  seq 3 | zooctl pool submit "$run" --lines
  zooctl pool worker "$run" --until-empty -- cat
  zooctl pool wait "$run" -w 1h --text --forget > counts.txt
  awk '{ n += $1 } END { print n+0 }' counts.txt`,
		Annotations: spec.Writes(spec.Znode, spec.Word.ZeroOrMore(), spec.ExitCodes(exit.No, exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if w.forget && len(args) > 1 {
				return cli.UsageErrorf(cmd, "--forget cannot be used with task names: another process may be waiting for those tasks")
			}

			w.Path = a.Shell.Path(args[0])
			w.Tasks = args[1:]
			w.wait = spec.WaitOf(cmd)
			return runPoolOp(a, cmd, w.Path, func(ctx context.Context, conn *ops.Conn) error { return w.run(ctx, a, cmd, conn) })
		},
	}

	f := cmd.Flags()
	spec.WaitFlag(cmd)
	f.BoolVar(&w.outputOnly, "text", false, "print only the tasks' output, in the order of submission")
	f.BoolVar(&w.follow, "follow", false, "print each result as soon as the task finishes (alias: -f)")
	spec.AliasShorthand(f, "follow", "f")
	f.BoolVar(&w.Halt, "halt", false, "stop waiting when a task fails permanently; other tasks keep running, and no results are removed")
	f.BoolVar(&w.forget, "forget", false, "remove the results afterwards, so that the next wait shows only new ones")

	return cmd
}

func (w *poolWait) run(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn) error {
	sessions := a.Sessions.Keep(ctx, true)
	sessions.FailAfterDataLoss = true
	sessions.Borrow(conn)
	defer sessions.Close()

	show := w.printWhenDone
	if w.follow {
		show = w.printAsCompleted
	}
	list, err := show(ctx, a, sessions)
	if err != nil {
		return err
	}

	if w.printsRawText(a) && !a.IO.Terminal && w.separators.Missing() {
		a.IO.Notice("pool wait: the results were printed without a separator; end each task's output with a newline, or use -o json")
	}
	if err := w.reportDeadTasks(a, list); err != nil {
		return err
	}

	failed := slices.ContainsFunc(list, isDead)
	halted := failed && w.Halt // after --halt, keep the results, because unfinished tasks may depend on them
	forget := w.forget && !halted
	if forget {
		if n, err := pool.Forget(ctx, sessions.Current(), w.Path, list); err != nil {
			reportPartialProgress(ctx, a, cmd, err, n, "result", "removed")
			return err
		}
	}

	if !failed && w.printsRawText(a) && slices.ContainsFunc(list, isCut) {
		return cli.Exit(exit.BadData) // warnOfTruncation has named the task
	}
	if !failed {
		return nil
	}
	if userSeesNotices(a) {
		a.IO.Notice(w.summary(a, cmd, list, forget))
	}
	return cli.Exit(exit.No)
}

// printsRawText reports whether stdout carries only the tasks' output, and so cannot show that some of it is missing.
func (w *poolWait) printsRawText(a *cli.App) bool { return w.outputOnly && a.IO.Output == "text" }

// summary returns a message that counts the dead tasks in list. removed says whether their results have been deleted.
func (w *poolWait) summary(a *cli.App, cmd *cobra.Command, list []pool.Result, removed bool) string {
	tasks := "tasks"
	if len(list) == 1 {
		tasks = "task"
	}
	if w.Halt {
		tasks = "finished " + tasks // the list lacks the tasks that are still running
	}

	dead := len(deadResults(list))
	verb := "are"
	if dead == 1 {
		verb = "is"
	}

	text := cli.Label(cli.CommandName(cmd), w.Path) + fmt.Sprintf("%d of %d %s %s dead", dead, len(list), tasks, verb)
	if removed {
		return text
	}
	return text + "; " + a.IO.Addressed(handleDeadTasks.With(w.Path))
}

// reportDeadTasks prints the reason and input of each dead task, unless stdout shows enough. After --forget, this
// is the only copy of the input, so it bypasses the message queue, which may drop lines, and must be written.
func (w *poolWait) reportDeadTasks(a *cli.App, list []pool.Result) error {
	if !w.outputOnly && (!w.forget || a.IO.Quiet || display.IsStructured(a.IO.Output)) {
		return nil
	}

	for _, r := range list {
		if !isDead(r) {
			continue
		}
		line := fmt.Sprintf("zooctl: task %q is dead (it failed permanently): %s", r.Task, r.Why)
		if !a.IO.Quiet { // the input may be a secret
			line += fmt.Sprintf("; its input was %q", r.Payload)
		}
		if _, err := fmt.Fprintln(a.IO.Err, render.Escape(line)); err != nil && w.forget {
			return err
		}
	}
	return nil
}

func (w *poolWait) awaitResults(ctx context.Context, a *cli.App, sessions *target.Sessions, onResult func(pool.Result) error) (list []pool.Result, err error) {
	errTimeout := errtext.New(recipes.ErrWaitTimeout, "not all tasks finished in time")
	err = waitThroughOutages(ctx, sessions, w.wait.Limit, errTimeout, func(conn *ops.Conn) error {
		defer waitreason.Report(waitreason.NoWorker(conn, w.Path), func(line string) { a.IO.Notice(a.IO.Addressed(line)) })()
		progress := waitreason.PoolProgress(conn, w.Path, w.Tasks)
		hide := waitreason.Show(a.IO.Err, a.IO.Quiet, progress)
		defer func() { hide() }()

		w.OnResult = onResult
		if onResult != nil && a.IO.Terminal { // each result replaces the progress bar
			w.OnResult = func(r pool.Result) error {
				hide()
				defer func() { hide = waitreason.Show(a.IO.Err, a.IO.Quiet, progress) }()
				return onResult(r)
			}
		}

		list, err = w.Wait(w.wait.Context(ctx, errTimeout), conn, a.Line.WaitLeft(w.wait.Limit))
		return err
	})
	return list, err
}

// printWhenDone waits, and then prints all results.
func (w *poolWait) printWhenDone(ctx context.Context, a *cli.App, sessions *target.Sessions) ([]pool.Result, error) {
	list, err := w.awaitResults(ctx, a, sessions, nil)
	if err != nil {
		return nil, err
	}

	defer w.warnOfTruncation(a, list...)
	for _, r := range list {
		w.separators.Add(r.Output)
	}
	if w.outputOnly {
		return list, a.IO.Print(outputView(list))
	}
	return list, a.IO.Print(resultsView(a, list))
}

// errNotPrinted aborts the wait when printing fails. The printer returns the actual error.
var errNotPrinted = errors.New("the result was not printed")

// printAsCompleted prints each result as soon as its task finishes, and returns the final results.
func (w *poolWait) printAsCompleted(ctx context.Context, a *cli.App, sessions *target.Sessions) ([]pool.Result, error) {
	ctx, stop := cli.WhileRead(ctx, a.IO.Out)
	defer stop()

	var list []pool.Result
	outcomes := func(yield func(taskResult, error) bool) {
		stopped := false
		onResult := func(r pool.Result) error {
			stopped = !yield(newTaskResult(r), nil)
			if stopped {
				return errNotPrinted
			}
			w.warnOfTruncation(a, r)
			w.separators.Add(r.Output)
			return nil
		}

		var err error
		if list, err = w.awaitResults(ctx, a, sessions, onResult); err != nil && !stopped {
			yield(taskResult{}, err)
		}
	}

	if !w.printsRawText(a) {
		columns := taskResultColumns()
		if a.IO.Terminal {
			columns = withInputColumn(a, maxInputInStream, taskInput, columns)
		}
		err := a.IO.Print(render.Stream[taskResult]{Events: outcomes, Columns: columns})
		return list, err
	}

	for o, err := range outcomes {
		if err == nil {
			err = a.IO.Print(outputView([]pool.Result{o.Result}))
		}
		if err != nil {
			return nil, err
		}
	}
	return list, nil
}

// warnOfTruncation warns if the beginning of a printed task output was truncated.
func (w *poolWait) warnOfTruncation(a *cli.App, printed ...pool.Result) {
	cut := slices.DeleteFunc(slices.Clone(printed), func(r pool.Result) bool { return r.Cut == 0 })
	if len(cut) == 0 || (!w.outputOnly && !display.IsStructured(a.IO.Output)) {
		return
	}
	line := fmt.Sprintf("warning: the output of task %q exceeded the size limit and was cut: its first %d bytes are missing", cut[0].Task, cut[0].Cut)
	if len(cut) > 1 {
		line += fmt.Sprintf(" (%d tasks have cut output)", len(cut))
	}
	a.IO.Warn(line + "; " + a.IO.Addressed(keepMore.With(w.Path, pool.MaxOutput)))
}

// outputView returns only the tasks' output.
func outputView(list []pool.Result) render.View {
	data := render.Data{Many: true}
	for _, r := range list {
		data.Items = append(data.Items, render.Datum{Name: r.Task, Bytes: r.Output, Value: newTaskResult(r)})
	}
	return data
}

// resultsView returns a table of the results.
//
// On a terminal, the inputs and failure reasons of dead tasks get a second table. In the first, they would scroll out
// of sight, and a single long reason would leave no room for the other columns.
func resultsView(a *cli.App, list []pool.Result) render.View {
	columns := taskResultColumns()
	dead := deadResults(list)
	if a.IO.Terminal && a.IO.Output == "text" && len(dead) > 0 {
		columns = slices.DeleteFunc(columns, func(c render.Column[taskResult]) bool { return c.Name == "why" })
		return render.Parts{Views: []render.View{resultsTable(list, columns), resultsTable(dead, deadTaskColumns(a, dead))}}
	}

	if a.IO.Terminal && hasInput(dead) {
		columns = withInputColumn(a, maxInputInTable, taskInput, columns)
	}
	return resultsTable(list, columns)
}

func resultsTable(list []pool.Result, columns []render.Column[taskResult]) render.View {
	rows := make([]taskResult, len(list))
	for i, r := range list {
		rows[i] = newTaskResult(r)
	}
	return render.Table[taskResult]{Rows: render.Rows(rows), Columns: columns}
}

func hasInput(list []pool.Result) bool {
	return slices.ContainsFunc(list, func(r pool.Result) bool { return len(r.Payload) > 0 })
}

func taskInput(o taskResult) []byte { return o.Result.Payload }

func deadTaskColumns(a *cli.App, dead []pool.Result) []render.Column[taskResult] {
	columns := []render.Column[taskResult]{
		{Name: "dead task", Cell: func(o taskResult) any { return render.State{Word: o.Task, Bad: true} }},
		{Name: "why", Cell: func(o taskResult) any { return o.Why }},
	}
	if hasInput(dead) {
		columns = withInputColumn(a, maxInputInTable, taskInput, columns)
	}
	return columns
}

func taskResultColumns() []render.Column[taskResult] {
	return []render.Column[taskResult]{
		{Name: "task", Cell: func(o taskResult) any { return o.Task }},
		{Name: "state", Cell: func(o taskResult) any { return taskState(o.State) }},
		{Name: "code", Cell: func(o taskResult) any { return o.Code }},
		{Name: "tries", Cell: func(o taskResult) any { return o.Tries }},
		{Name: "worker", Cell: func(o taskResult) any { return o.Worker }},
		{Name: "took", Cell: func(o taskResult) any { return render.Span(o.Took) }},
		{Name: "ended", Cell: func(o taskResult) any { return o.Ended }, Wide: true},
		{Name: "why", Cell: func(o taskResult) any { return o.Why }},
	}
}

// taskState returns the state of a task with its colour.
func taskState(state string) render.State {
	return render.State{Word: state, Good: state == "done", Bad: state == "dead"}
}
