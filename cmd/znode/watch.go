package znode

import (
	"bytes"
	"encoding/json"
	"errors"
	"iter"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/react"
	"github.com/zooctl/zooctl/recipes/runner"
)

// watchFlags is the flags of watch.
type watchFlags struct {
	opts         watch.Options
	limits       watch.Limits
	until        string
	values, diff bool
	state        string
	react        reactFlags
}

func newWatch(a *cli.App) *cobra.Command {
	var w watchFlags
	cmd := &cobra.Command{
		Use:   "watch PATH… [-r] [-- CMD [ARG…]]",
		Short: "Report changes of znodes, or run a command for them",
		Long: `Watch prints a line for each change of the znodes at PATH, which need not exist:
created, changed, deleted, and children when names come or go below them. With -r
it reports the whole subtree, with an event for each znode.

After the loss of a server or of the session, watch reads the znodes again. It prints
gap, then all differences, marked synthetic. Single changes in between may be missing,
but never the last state. A change is marked coalesced if earlier changes of the same znode
were left out, because they came faster than they could be read or printed. With --state it
saves its position in a file, and the next watch with that file begins with what has
changed since.

With -- CMD it runs the command for each change, or with --debounce for each burst,
one at a time. CMD finds the changes on its stdin as JSON, one to a line, and the
last of them in ZOOCTL_EVENT, ZOOCTL_PATH, ZOOCTL_VERSION and ZOOCTL_ZXID. While it
runs, changes wait; --skip leaves them out, --restart ends CMD and runs it anew. Watch
continues after a CMD that fails, and exits with the status of the last that did.
A gap with no difference after it runs and restarts nothing.

It ends after --count, --until or --for, once a CMD that runs has ended. An EXPR
compares event, path, value, version, size or children: 'value=ready',
'path~/job-[0-9]+$', 'children>=3'. If the time is up before --count or --until is
reached, the status is 75.`,
		Example: `  zooctl watch -r --diff /app/config
  zooctl watch /app/config --initial --debounce 1s -- ./reload.sh`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Znode.OneOrMore(), spec.Program, spec.Walks, spec.Exits(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			paths, argv, err := w.check(cmd, args)
			if err != nil {
				return err
			}
			w.opts.Paths = a.Paths(paths)
			return runWatch(a, cmd, w, argv)
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&w.opts.Recursive, "recursive", "r", false, "watch the whole subtree; -R is the same")
	alsoLetter(f, "recursive", "R")
	f.BoolVar(&w.values, "values", false, "with the new value")
	f.BoolVar(&w.diff, "diff", false, "with the difference to the value before: by field if it is JSON, else by line")
	f.BoolVar(&w.opts.Initial, "initial", false, "first report the existing znodes")
	spec.FileVar(f, &w.state, "state", "", "save the position in `FILE`, and continue from there")
	f.IntVar(&w.limits.Count, "count", 0, "end after `N` changes")
	f.StringVar(&w.until, "until", "", "end after the first change that fulfils `EXPR`")
	f.Var((*cli.Duration)(&w.limits.For), "for", "end after `TIME`")
	f.Var((*cli.Duration)(&w.opts.Pause), "debounce", "gather changes for `TIME` before they are reported")
	w.react.add(cmd)
	return cmd
}

// check parses the arguments and rejects flags that conflict.
func (w *watchFlags) check(cmd *cobra.Command, args []string) (paths, argv []string, err error) {
	f := cmd.Flags()
	if paths, argv, err = cli.CutAtDash(cmd, args); err != nil {
		return nil, nil, err
	}
	switch {
	case len(paths) == 0:
		return nil, nil, cli.UsageErrorf(cmd, "an argument is missing: want PATH…")
	case f.Changed("state") && w.state == "":
		return nil, nil, cli.UsageErrorf(cmd, "--state names no file")
	case w.limits.Count < 0:
		return nil, nil, cli.UsageErrorf(cmd, "--count: a number is negative")
	}
	if err := w.react.check(cmd, argv); err != nil {
		return nil, nil, err
	}
	if w.until != "" {
		c, err := watch.ParseCondition(w.until)
		if err != nil {
			return nil, nil, cli.UsageErrorf(cmd, "--until: %v", err)
		}
		w.limits.Until = &c
	}
	w.opts.Values = w.values || w.diff || argv != nil || (w.limits.Until != nil && w.limits.Until.Valued())
	return paths, argv, nil
}

// runWatch watches, and prints what it sees or runs argv for it.
func runWatch(a *cli.App, cmd *cobra.Command, w watchFlags, argv []string) error {
	ctx, stop := cli.WhileRead(cmd.Context(), a.Out)
	defer stop()
	if argv != nil {
		a.KeepTrying()
	}
	dial, err := a.Redialer(ctx)
	if err != nil {
		return err
	}
	w.opts.OnMessage = a.Notice
	var file *watch.File
	if w.state != "" {
		if file, w.opts.State, err = watch.OpenFile(w.state); err != nil {
			return &cli.Failure{Op: cli.CommandName(cmd), Err: cli.FileError("state", w.state, err)}
		}
		defer file.Close()
	}
	watcher, err := watch.Open(ctx, dial, w.opts)
	if err != nil {
		return err
	}
	defer watcher.Close()
	sdnotify.Ready("watching " + w.opts.Paths[0])
	batches := watcher.Follow(ctx, w.limits)
	if file != nil {
		batches = remembered(batches, func() error { return cli.WriteError("state", w.state, file.Save(watcher.State())) })
	}
	if argv == nil {
		return w.ended(cmd, a.Print(changes(a, w.each(batches), w.values)))
	}
	t, err := a.Target(ctx)
	if err != nil {
		return err
	}
	w.react.OnMessage = a.Notice
	w.react.Command = reaction(a, t, argv, w.diff)
	code, err := react.Run(ctx, batches, w.react.Options)
	if err != nil {
		return w.ended(cmd, err)
	}
	return cli.Exit(code)
}

// ended returns the timeout as the error if that ended the watch.
func (w *watchFlags) ended(cmd *cobra.Command, err error) error {
	if errors.Is(err, watch.ErrNotYet) {
		return &cli.Failure{Op: cli.CommandName(cmd), Path: w.opts.Paths[0], Err: err}
	}
	return err
}

// each yields the events of batches one by one.
func (w *watchFlags) each(batches iter.Seq2[[]watch.Event, error]) iter.Seq2[change, error] {
	return func(yield func(change, error) bool) {
		for events, err := range batches {
			if err != nil {
				yield(change{}, err)
				return
			}
			for _, e := range events {
				if !yield(changeOf(e, w.values, w.diff), nil) {
					return
				}
			}
		}
	}
}

// reaction returns a function that prepares argv for a batch of events. The child gets them on stdin and in
// its environment.
func reaction(a *cli.App, t *cli.Target, argv []string, diff bool) func([]watch.Event) runner.Command {
	return func(events []watch.Event) runner.Command {
		var lines bytes.Buffer
		enc := json.NewEncoder(&lines)
		enc.SetEscapeHTML(false)
		for _, e := range events {
			_ = enc.Encode(changeOf(e, true, diff)) // writing to a buffer cannot fail
		}
		run := a.ChildCommand(t, argv)
		run.SuspendSignals = nil // a signal that ends the child also ends the watch
		run.Stdin = &lines
		run.Env = append(run.Env, variables(events)...)
		return run
	}
}

// variables describe the last of the events that a command runs for.
func variables(events []watch.Event) []string {
	if len(events) == 0 {
		return nil
	}
	e := events[len(events)-1]
	return []string{
		"ZOOCTL_EVENTS=" + strconv.Itoa(len(events)), "ZOOCTL_EVENT=" + string(e.Kind), "ZOOCTL_PATH=" + e.Path,
		"ZOOCTL_VERSION=" + strconv.Itoa(int(e.Stat.Version)), "ZOOCTL_ZXID=" + strconv.FormatInt(e.Zxid, 10),
	}
}

// remembered passes batches on, and calls write to save the position: at the end, and periodically in case
// zooctl is killed.
func remembered(batches iter.Seq2[[]watch.Event, error], write func() error) iter.Seq2[[]watch.Event, error] {
	return func(yield func([]watch.Event, error) bool) {
		var saved time.Time
		var took time.Duration
		save := func() error {
			began := time.Now()
			err := write()
			saved, took = time.Now(), time.Since(began)
			return err
		}
		for events, err := range batches {
			if err != nil {
				yield(nil, errors.Join(err, save()))
				return
			}
			if !yield(events, nil) {
				return // how much of the batch was reported is unknown
			}
			if time.Since(saved) < max(time.Second, 20*took) {
				continue
			}
			if err := save(); err != nil {
				yield(nil, err)
				return
			}
		}
		if err := save(); err != nil {
			yield(nil, err)
		}
	}
}
