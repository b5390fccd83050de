package work

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// submittedTask is a task in the output of 'pool submit'.
type submittedTask struct {
	Task string `json:"task"`
}

// submission holds the flags and state of one 'pool submit' command.
type submission struct {
	pool.Task

	submitter  pool.Submitter
	value      cli.Value
	stdinItems stdinFlags
	json       bool
	retryDead  bool
	ifMissing  bool

	withoutPayload int // number of JSON tasks with a missing or null payload
	submitted      int // number of tasks that the servers have confirmed
}

func newPoolSubmit(a *cli.App) *cobra.Command {
	var s submission
	cmd := &cobra.Command{
		Use:     "submit PATH [VALUE|-] [--lines|-0|--json]",
		Aliases: []string{"push", "add", "put", "enqueue"},
		Short:   "Add tasks to a pool",
		Long: `Add tasks to a pool, and print their names.

Pass the payload as an argument, on stdin with "-", or in a file with --file. Use --lines or -0 to
submit many tasks from stdin, as with 'queue push'. With --json, each input line is an object with a
"payload" or "payload_b64" field, and optional "id", "priority", "tags", "after" and "tries" fields.
A task may depend on tasks on earlier or later lines, but dependency cycles are not allowed.
--json submits nothing until the end of its input, and accepts up to 500000 tasks and 128 MiB.

A worker marks a task dead (permanently failed) if one of its dependencies is dead. The worker checks
the dependencies in order, and waits for each to finish. --again retries the dead tasks that you
name as arguments or with --id, or all dead tasks by default. It also retries tasks that are dead
only because they depend on a retried task. A retried task keeps its priority, tags, dependencies
and attempt limit.

If a server fails, zooctl checks whether the tasks were stored, and exits with code 74 (outcome
unknown) if it cannot tell. Pools are designed for thousands of small tasks. zooctl prints a warning
if there are more than 10000 unfinished tasks, or if a payload exceeds 256 kB.

Exit codes:
  65  with --again, a task depends on a dead task that is not being retried
  73  the task ID has already been used in this pool`,
		Example: `  zooctl pool submit /jobs --lines < jobs.txt
  zooctl pool submit /jobs video.mp4 --id render --tags gpu --if-missing
  zooctl pool submit /jobs video.webm --after render
  zooctl pool submit /jobs --again`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.ExitCodes(exit.CannotCreate), spec.ReadsInput),
		Args:        cli.AtLeast(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			err := a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				ids, err := s.submit(ctx, a, cmd, conn, path, args[1:])
				if err != nil {
					return err
				}

				err = a.IO.Print(render.Stream[submittedTask]{
					Events: ids,
					Columns: []render.Column[submittedTask]{
						{Name: "task", Cell: func(t submittedTask) any { return t.Task }},
					},
				})
				if !isReaderGone(err) {
					reportPartialProgress(ctx, a, cmd, err, s.submitted, "task", "submitted")
				}
				return err
			})
			return wrapPoolError(cmd, path, hintIfOutcomeUnknown(cmd, path, err, listTasks))
		},
	}

	s.value.IsItem = true
	s.value.Flag(cmd)
	s.stdinItems.addFlags(cmd)
	f := cmd.Flags()
	f.BoolVar(&s.json, "json", false, "read a task from each line of stdin, as a JSON object")
	f.BoolVar(&s.retryDead, "again", false, "retry dead (permanently failed) tasks")
	f.BoolVar(&s.ifMissing, "if-missing", false, "skip tasks whose ID already exists in the pool in any state, but still print their names")
	f.StringVar(&s.ID, "id", "", "`NAME`: the name of the task")
	f.IntVarP(&s.Priority, "priority", "p", pool.DefaultPriority, "`N`: the priority, from 0 to 999; lower numbers are processed first")
	f.StringSliceVar(&s.Tags, "tags", nil, "run only on workers with all of these `TAGS`, separated by commas")
	f.StringSliceVar(&s.After, "after", nil, "`NAMES`: start the task only after these tasks have succeeded")
	f.IntVar(&s.Tries, "tries", 0, "attempt the task up to `N` times; 0 uses the pool's setting")

	return cmd
}

// submit validates the flags, submits the tasks, and returns an iterator over their names. With --lines or
// -0, the tasks are submitted during the iteration. args are the command-line arguments after the pool's
// path.
func (s *submission) submit(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn, path string, args []string) (iter.Seq2[submittedTask, error], error) {
	inputModes := 0
	for _, chosen := range []bool{s.stdinItems.lines, s.stdinItems.null, s.json, s.retryDead, s.value.File != ""} {
		if chosen {
			inputModes++
		}
	}

	if err := s.Check(); err != nil { // the embedded Task holds the flag values
		return nil, cli.UsageErrorf(cmd, "%v", err)
	}

	hasEmptyID := cmd.Flags().Changed("id") && s.ID == ""
	if hasEmptyID && !s.ifMissing && !s.retryDead {
		a.IO.ErrorNotice("--id is empty, so this task is not deduplicated; check the variable, or leave --id out")
	}
	if cmd.Flags().Changed("after") && len(s.After) == 0 && !s.retryDead {
		a.IO.ErrorNotice("--after is empty, so the task has no dependencies; check the variable, or leave --after out")
	}

	s.submitter.OnMessage = a.IO.Notice
	add := func(list []pool.Task) ([]string, error) {
		return s.submitter.Submit(a.Sessions.Disposable(ctx), conn, path, list)
	}
	if s.ifMissing {
		add = func(list []pool.Task) ([]string, error) { return s.submitMissing(ctx, a, conn, path, list) }
	}

	readsManyTasks := s.stdinItems.enabled() || s.json
	hasValueArg := len(args) > 0 && args[0] != "-"
	switch {
	case s.ifMissing && s.retryDead:
		return nil, cli.UsageErrorf(cmd, "--if-missing and --again cannot be used together")
	case s.ifMissing && s.ID == "" && !s.json:
		return nil, cli.UsageErrorf(cmd, "--if-missing needs a task ID to check whether the task exists: use --id, or --json with an ID for each task")
	case inputModes > 1:
		return nil, cli.UsageErrorf(cmd, "specify only one of --lines, -0, --json, --again and --file")
	case s.retryDead:
		s.warnOfUnusedFlags(a, cmd)
		return s.yieldNames(s.retry(ctx, conn, path, args)), nil
	case len(args) > 1 || (readsManyTasks && hasValueArg):
		return nil, cli.UsageErrorf(cmd, "too many arguments: expected one task, or tasks from stdin")
	case s.json:
		list, err := s.readJSONTasks(a.IO.Input())
		if err != nil {
			return nil, err
		}
		if s.withoutPayload > 0 {
			a.IO.Notice(fmt.Sprintf(`tasks with a missing or null "payload": %d; they get empty input, so write "payload":"" if that is intended`, s.withoutPayload))
		}
		return s.yieldNames(add(list)), nil
	case s.stdinItems.enabled() && s.ID != "":
		return nil, cli.UsageErrorf(cmd, "--id cannot be used with --lines or -0")
	case s.stdinItems.enabled():
		// A batch finds out the outcome of a lost reply, or fails with an unknown outcome. Its writes are tracked
		// separately, so that one that is settled leaves no doubt about the count.
		return s.submitFromStdin(session.TrackWrites(ctx), a, conn, path), nil
	}

	data, given, err := s.value.Read(a, cmd, path, args)
	if err != nil {
		return nil, err
	}
	if !given {
		return nil, cli.UsageErrorf(cmd, "specify a task: pass its value as an argument, pass - to read it from stdin, or use one of the flags --file, --lines, -0 and --json")
	}

	s.Payload = data
	return s.yieldNames(add([]pool.Task{s.Task})), nil
}

// retry implements --again. Unlike a task in names, the task of --id may be unfinished or done, so that a script
// can be rerun.
func (s *submission) retry(ctx context.Context, conn *ops.Conn, path string, names []string) ([]string, error) {
	if s.ID == "" {
		return pool.Revive(ctx, conn, path, names)
	}
	for _, dir := range []string{recipelayout.PoolTasks, recipelayout.PoolDone} { // a task moves in this order
		switch _, exists, err := conn.Exists(ctx, ops.Join(ops.Join(path, dir), s.ID)); {
		case err != nil, exists && len(names) == 0:
			return nil, err
		case exists:
			return pool.Revive(ctx, conn, path, names)
		}
	}
	return pool.Revive(ctx, conn, path, append(slices.Clone(names), s.ID))
}

// warnOfUnusedFlags warns of the flags that have no effect with --again.
func (s *submission) warnOfUnusedFlags(a *cli.App, cmd *cobra.Command) {
	for _, flag := range []string{"priority", "tags", "after", "tries", "file"} {
		if cmd.Flags().Changed(flag) {
			a.IO.ErrorWarning("--" + flag + " has no effect with --again, which retries a task unchanged; submit a new task to change it")
		}
	}
	if cmd.Flags().Changed("id") && s.ID == "" {
		a.IO.ErrorWarning("--id is empty, so it does not limit which tasks are retried; check the variable, or leave --id out")
	}
}

// submitMissing submits the tasks that are not in the pool yet. On success it returns the IDs of all tasks,
// including those it skipped.
func (s *submission) submitMissing(ctx context.Context, a *cli.App, conn *ops.Conn, path string, list []pool.Task) ([]string, error) {
	ids, err := s.submitter.SubmitMissing(ctx, conn, path, list)
	if err != nil || len(ids) == len(list) {
		return ids, err
	}

	a.IO.Notice(fmt.Sprintf("skipped tasks that are in the pool already: %d", len(list)-len(ids)))
	ids = nil
	for _, t := range list {
		ids = append(ids, t.ID)
	}
	return ids, nil
}

// yieldNames counts the tasks in ids as submitted. It returns an iterator over their names, followed by err
// if it is not nil.
func (s *submission) yieldNames(ids []string, err error) iter.Seq2[submittedTask, error] {
	s.submitted += len(ids)
	return func(yield func(submittedTask, error) bool) {
		for _, id := range ids {
			if !yield(submittedTask{id}, nil) {
				return
			}
		}
		if err != nil {
			yield(submittedTask{}, err)
		}
	}
}

// submitFromStdin returns an iterator that submits tasks as they arrive on stdin, and yields their names.
func (s *submission) submitFromStdin(ctx context.Context, a *cli.App, first *ops.Conn, path string) iter.Seq2[submittedTask, error] {
	return func(yield func(submittedTask, error) bool) {
		limit, err := outageLimit(ctx, a)
		if err != nil {
			yield(submittedTask{}, err)
			return
		}

		sessions := a.Sessions.Keep(ctx, false)
		sessions.Borrow(first)
		defer sessions.Close()

		stopped := false
		err = s.stdinItems.forEachBatch(a, func(batch [][]byte) error {
			list := make([]pool.Task, len(batch))
			for i, data := range batch {
				list[i] = s.Task
				list[i].Payload = data
				list[i].Line = s.stdinItems.lines
			}

			var ids []string
			err := writeThroughOutages(ctx, sessions, limit, func(conn *ops.Conn) error {
				more, err := s.submitter.Submit(ctx, conn, path, list[len(ids):])
				ids = append(ids, more...)
				return err
			})

			s.submitted += len(ids)
			for _, id := range ids {
				stopped = !yield(submittedTask{id}, nil)
				if stopped {
					return io.ErrClosedPipe
				}
			}
			return describeUnconfirmed(err, s.submitted, len(list)-len(ids))
		})

		if err != nil && !stopped {
			yield(submittedTask{}, err)
		}
	}
}

// maxJSONTaskSize limits the size in bytes of an input line or task with --json. It is far above the size
// limit of a znode.
const maxJSONTaskSize = 64 << 20

// Limits on all tasks with --json. The tasks are held in memory, because one may depend on a later line.
const (
	maxJSONTasks = 500_000
	maxJSONBytes = 128 << 20
)

// shareOrMeasure returns the number of bytes that a task's list adds to the batch. If the list equals the one from
// the command-line flag, it is replaced with that slice, and adds nothing.
func shareOrMeasure(names *[]string, flag []string) (size int) {
	if slices.Equal(*names, flag) {
		*names = flag
		return 0
	}
	for _, name := range *names {
		size += len(name) + 32 // even an empty name takes memory
	}
	return size
}

// readJSONTasks reads one task from each JSON object in the input. The priority, tags, dependencies and
// number of attempts default to the flag values.
func (s *submission) readJSONTasks(in io.Reader) ([]pool.Task, error) {
	var list []pool.Task
	text := plaintext.NewReader(in)
	text.UTF8 = true
	text.MaxLine = maxJSONTaskSize
	limited := &io.LimitedReader{R: text} // MaxLine is not enough, because a task may span many lines
	lines := json.NewDecoder(limited)
	lines.DisallowUnknownFields()

	size := 0
	for n := 1; ; n++ {
		// The slices are cloned, because decode overwrites their elements.
		t := jsonTask{Priority: s.Priority, Tags: slices.Clone(s.Tags), After: slices.Clone(s.After), Tries: s.Tries}
		limited.N = maxJSONTaskSize
		switch err := t.decode(lines); {
		case err != nil && limited.N == 0:
			return nil, errtext.New(cli.ErrInput, "task number %d on stdin has more than %d bytes", n, maxJSONTaskSize)
		case errors.Is(err, io.EOF):
			return list, nil
		case err != nil:
			return nil, errtext.New(cli.ErrInput, "task number %d on stdin: %v", n, err)
		}

		payload := ""
		if t.Payload != nil {
			payload = *t.Payload
		} else if t.Bytes == nil && (t.hasPayloadField || t.ID == "") { // an ID alone can describe the work
			s.withoutPayload++
		}

		size += len(t.ID) + len(payload) + len(t.Bytes) + shareOrMeasure(&t.Tags, s.Tags) + shareOrMeasure(&t.After, s.After)
		if n > maxJSONTasks || size > maxJSONBytes {
			return nil, errtext.New(cli.ErrInput, "stdin has more than %d tasks or %d MiB, so nothing was submitted: split the input", maxJSONTasks, maxJSONBytes>>20)
		}

		list = append(list, pool.Task{
			ID:       t.ID,
			Payload:  bytes.Join([][]byte{[]byte(payload), t.Bytes}, nil),
			Priority: t.Priority,
			Tags:     t.Tags,
			After:    t.After,
			Tries:    t.Tries,
		})
	}
}

// jsonTask is a task in the input of --json.
type jsonTask struct {
	ID              string
	Payload         *string
	Bytes           []byte
	Priority, Tries int
	Tags, After     []string

	hasPayloadField bool // true also for null, which jq produces for a misspelled field name
}

// decode reads the next task. It decodes each field separately, because the errors of encoding/json do not
// name the field in every Go release.
func (t *jsonTask) decode(in *json.Decoder) error {
	var raw struct {
		ID, Payload, Priority, Tags, After, Tries json.RawMessage

		Bytes json.RawMessage `json:"payload_b64"`
	}
	if err := in.Decode(&raw); err != nil {
		return rewordJSONError(err)
	}

	t.hasPayloadField = raw.Payload != nil
	return cmp.Or(
		decodeField("id", raw.ID, &t.ID, "a string"),
		decodeField("payload", raw.Payload, &t.Payload, "a string"),
		decodeField("payload_b64", raw.Bytes, &t.Bytes, "a base64 string"),
		decodeField("priority", raw.Priority, &t.Priority, "an integer"),
		decodeField("tags", raw.Tags, &t.Tags, "an array of strings"),
		decodeField("after", raw.After, &t.After, "an array of strings"),
		decodeField("tries", raw.Tries, &t.Tries, "an integer"),
	)
}

// decodeField stores a field's value in target, unless the field was omitted. want describes the valid values.
func decodeField(name string, value json.RawMessage, target any, want string) error {
	if value == nil {
		return nil
	}

	err := json.Unmarshal(value, target)
	if _, isBytes := target.(*[]byte); err != nil && isBytes && value[0] == '"' {
		return fmt.Errorf("the field %q is not valid base64", name)
	}
	if bad, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("the field %q has the wrong type: got %s, want %s", name, bad.Value, want)
	}
	return err
}

// rewordJSONError describes the failure to decode an object, without the names of Go types.
func rewordJSONError(err error) error {
	if _, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("invalid JSON: %w", err)
	}
	if bad, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("expected one JSON object per line, got a JSON %s", bad.Value)
	}
	return errtext.New(err, "%s", strings.TrimPrefix(err.Error(), "json: "))
}
