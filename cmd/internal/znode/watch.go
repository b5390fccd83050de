package znode

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/znode/internal/feed"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/runner"
)

// watchFlags holds the flags of watch.
type watchFlags struct {
	opts         watch.Options
	limits       watch.Limits
	until        string
	events       []string
	paths        []string // literal paths and globs, for messages
	patterns     []string // paths, as returned by [cli.ShellState.Pattern]
	values, diff bool
	stateFile    string
	onChange     onChangeFlags
}

func newWatch(a *cli.App) *cobra.Command {
	var w watchFlags
	cmd := &cobra.Command{
		Use:        "watch PATH… [-r] [-- CMD [ARG…]]",
		Aliases:    []string{"tail", "subscribe"},
		SuggestFor: []string{"monitor", "follow", "events"},
		Short:      "Watch znodes, and print changes or run a command",
		Long: `Print each change to znodes, or run a command when they change.

PATH does not have to exist, and a glob pattern also matches znodes that are created later. After an
outage, watch prints a "gap" event and then reports the differences as events marked "synthetic".
Rapid changes may be merged into one event marked "coalesced". The final state is always reported.
A change that the servers do not announce, such as a repaired ACL, has both marks.
'zooctl tail' is short for watch --values.

Only one CMD runs at a time. Each run receives the changes since the previous run as JSON lines on
stdin, and the changed paths in the environment variable ZOOCTL_PATHS, which is empty if they exceed
100 KiB. ZOOCTL_EVENT, ZOOCTL_PATH, ZOOCTL_VERSION and ZOOCTL_ZXID describe the latest change. If
CMD fails, watch continues, and eventually returns the exit code of the last failed run.

Exit codes:
  75  the --for time elapsed before --count or --until was satisfied`,
		Example: `  zooctl watch -r --diff /app/config
  zooctl watch /app/config --initial --settle 1s -- ./reload.sh
  zooctl watch '/services/*/config' --event created,deleted
  zooctl watch /app/workers --event children`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.OneOrMore(), spec.Program, spec.Watches, spec.ExitCodes(exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			paths, argv, err := w.parseAndValidate(cmd, args)
			if err != nil {
				return err
			}

			w.paths = a.Shell.Paths(paths)
			w.patterns = patternsOf(a, paths)
			w.opts.HidePlaceholders = true
			for i, text := range w.opts.Ignore {
				if w.opts.Ignore[i], err = ignorePattern(a, text); err != nil {
					return cli.UsageErrorf(cmd, "--ignore: %v", err)
				}
			}
			w.warnOfUnreachableIgnores(a)
			w.warnOfFilteredInitial(a)

			return runWatch(a, cmd, w, argv)
		},
	}

	f := cmd.Flags()
	f.BoolVarP(&w.opts.Recursive, "recursive", "r", false, "watch the whole subtree (alias: -R)")
	spec.AliasShorthand(f, "recursive", "R")
	f.BoolVar(&w.values, "values", false, "print the new value")
	f.BoolVar(&w.diff, "diff", false, "print a diff between the old and new values")
	f.BoolVar(&w.opts.Initial, "initial", false, "report the existing znodes at startup, as created events")
	spec.OutputFileVar(f, &w.stateFile, "state", "save progress in `FILE` and resume from it; changes that CMD did not process successfully are delivered again")
	f.IntVar(&w.limits.Count, "count", 0, "exit after `N` changes")
	f.StringVar(&w.until, "until", "", "`EXPR`: exit after a change that matches a condition, such as 'value=ready', 'path~/job-' or 'children>=3'; you can also test event, version and size")
	f.Var((*cli.Duration)(&w.limits.For), "for", "exit after `TIME`")
	spec.AliasFlag(f, "for", "duration")
	f.Var((*cli.Duration)(&w.opts.Pause), "debounce", "collect changes for `TIME` before reporting them; with --settle, this is the maximum delay")
	f.Var((*cli.Duration)(&w.opts.Settle), "settle", "delay updates until nothing has changed for `TIME`")
	f.StringSliceVar(&w.events, "event", nil, "report only these `KINDS`: created, changed, deleted, children, denied, gap")
	spec.Choices(f, "event", watch.AllKinds()...)
	f.StringArrayVar(&w.opts.Ignore, "ignore", nil, "skip subtrees that match `PATTERN`: a path, or a name at any depth; may be repeated")
	spec.IgnoredFlag(f, "follow", "f") // accepted for users who type "zooctl tail -f"
	w.onChange.register(cmd)
	spec.RateFlag(cmd)
	cli.LeftoversFlag(cmd, runner.SurvivorsFail)

	return cmd
}

// parseAndValidate parses the arguments and rejects flags that conflict.
func (w *watchFlags) parseAndValidate(cmd *cobra.Command, args []string) (paths, argv []string, err error) {
	f := cmd.Flags()
	if paths, argv, err = cli.CutAtDash(cmd, args); err != nil {
		return nil, nil, err
	}

	switch {
	case len(paths) == 0:
		return nil, nil, cli.UsageErrorf(cmd, "an argument is missing: expected PATH…")
	case f.Changed("state") && w.stateFile == "":
		return nil, nil, cli.UsageErrorf(cmd, "--state requires a file name")
	case w.limits.Count < 0:
		return nil, nil, cli.UsageErrorf(cmd, "--count must not be negative")
	}

	if word := findUnseparatedCommand(paths); word != "" && argv == nil {
		znode := "the relative znode path './" + strings.TrimPrefix(word, "/") + "'"
		if !strings.HasPrefix(word, "/") && strings.Contains(word, "/") {
			znode = "its absolute path"
		}
		return nil, nil, cli.UsageErrorf(cmd, "'%s' could be a command to run or a znode to watch: to run it, put -- before it; to watch the znode, write %s", word, znode)
	}
	if err := w.onChange.validate(cmd, argv); err != nil {
		return nil, nil, err
	}

	if w.until != "" {
		c, err := watch.ParseCondition(w.until)
		if err != nil {
			return nil, nil, cli.UsageErrorf(cmd, "--until: %v", err)
		}
		w.limits.Until = &c
	}
	if f.Changed("event") {
		if w.limits.Only, err = parseEventKinds(w.events); err != nil {
			return nil, nil, cli.UsageErrorf(cmd, "--event: %v", err)
		}
	}

	w.values = w.values || cmd.CalledAs() == "tail"
	w.opts.Children = w.limits.NeedsChildren()
	printsValues := w.values || w.diff
	untilTestsValue := w.limits.Until != nil && w.limits.Until.Valued()
	w.opts.Values = printsValues || argv != nil || untilTestsValue
	return paths, argv, nil
}

func parseEventKinds(names []string) (*watch.Kinds, error) {
	const want = "expected created, changed, deleted, children, denied or gap"

	var kinds watch.Kinds
	for _, name := range names {
		if !slices.Contains(watch.AllKinds(), watch.Kind(name)) {
			return nil, fmt.Errorf("unknown event %q: %s", name, want)
		}
		kinds = append(kinds, watch.Kind(name))
	}

	if kinds == nil {
		return nil, errors.New(want)
	}
	return &kinds, nil
}

// ignorePattern converts an --ignore value to an absolute glob. A bare name matches at any depth.
func ignorePattern(a *cli.App, text string) (string, error) {
	if name := strings.TrimSuffix(text, "/"); name != "" && !strings.Contains(name, "/") {
		text = "/**/" + name
	} else if text != "" {
		text = a.Shell.Pattern(text)
	}
	_, err := pattern.ParseSubtrees(text)
	return text, err
}

// warnOfUnreachableIgnores warns about --ignore values that can never match. Other values are not reported, since they
// may match a future znode.
func (w *watchFlags) warnOfUnreachableIgnores(a *cli.App) {
	var tops []string
	for _, text := range w.patterns {
		tops = append(tops, pattern.Root(text))
	}

	tally := selector.New(a.IO.Notice)
	for _, text := range w.opts.Ignore {
		if p, err := pattern.ParseSubtrees(text); err == nil && !slices.ContainsFunc(tops, p.Reaches) {
			tally.AddSubtrees("--ignore", pattern.Plain(text), "no znode")
		}
	}
	tally.CheckReach(tops[0], tops[1:]...)
}

// warnOfFilteredInitial warns if --event drops the events of --initial, and no --until tests them. Those events must
// not bypass the filter, because a handler for deletions would then receive existing znodes.
func (w *watchFlags) warnOfFilteredInitial(a *cli.App) {
	dropsCreated := w.limits.Only != nil && !slices.Contains(*w.limits.Only, watch.Created)
	if w.opts.Initial && dropsCreated && w.limits.Until == nil {
		a.IO.ErrorNotice("--initial has no effect, because it reports created events; add created to --event, or omit --initial")
	}
}

// classifyPaths separates the arguments into literal paths and globs.
func (w *watchFlags) classifyPaths(ctx context.Context, dial watch.Dial) (err error) {
	if w.opts.State != nil {
		w.classifyAsSaved(w.opts.State)
		return nil
	}

	var conn *ops.Conn
	w.opts.Paths, w.opts.Patterns, err = splitPatterns(w.patterns, func(path string) (exists bool, err error) {
		if conn == nil {
			if conn, err = dial(ctx, 0); err != nil {
				return false, err
			}
		}
		_, exists, err = conn.Exists(ctx, path)
		return exists, err
	})
	if conn != nil {
		_ = conn.Close() // if closing fails, the session expires on its own
	}
	return err
}

// classifyAsSaved is like classifyPaths, but keeps the classification in state, whichever znodes exist now.
func (w *watchFlags) classifyAsSaved(state *watch.State) {
	for i, path := range w.paths {
		_, parseErr := pattern.ParsePath(w.patterns[i])
		mayBeGlob := pattern.HasMeta(path) && parseErr == nil
		if mayBeGlob && slices.Contains(state.Patterns, path) && !slices.Contains(state.Paths, path) {
			w.opts.Patterns = append(w.opts.Patterns, w.patterns[i])
		} else {
			w.opts.Paths = append(w.opts.Paths, path)
		}
	}
}

// runWatch prints each change, or runs argv for the changes.
func runWatch(a *cli.App, cmd *cobra.Command, w watchFlags, argv []string) error {
	ctx, stop := cli.WhileRead(cmd.Context(), a.IO.Out)
	defer stop()

	// A watch with a time limit is a step of a batch job. If it waited for a ticket until the end, it would succeed
	// without having seen the changes.
	sessions := a.Sessions.Keep(ctx, argv != nil)
	sessions.WaitsForKerberosTicket = w.limits.For == 0

	dial := sessions.OpenForWatch
	w.opts.OnMessage = a.IO.Notice
	source, err := sourceConnString(ctx, a)
	if err != nil {
		return err
	}

	var file *watch.File
	if w.stateFile != "" {
		if file, w.opts.State, err = watch.OpenFile(w.stateFile); err != nil {
			return &cli.Failure{Op: cli.CommandName(cmd), Err: cli.FileError("state", w.stateFile, err)}
		}
		defer file.Close()
		if w.opts.State != nil {
			if err := requireRecordedChroot(w.opts.State.Source, source, "state file"); err != nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Path: w.stateFile, Err: err}
			}
			warnOfOtherSource(a, w.stateFile, w.opts.State.Source, source)
		}
	}

	if err := w.classifyPaths(ctx, dial); err != nil {
		return err
	}
	if until := w.limits.Until; until != nil {
		if err := until.Check(w.opts); err != nil {
			return cli.UsageErrorf(cmd, "--until: %v", err)
		}
	}

	watcher, err := watch.Open(ctx, dial, w.opts)
	if err != nil {
		return err
	}
	defer watcher.Close()

	sdnotify.Ready("watching " + w.paths[0])
	w.announce(a, watcher)
	if a.Shell.OnWatchSet != nil {
		a.Shell.OnWatchSet()
	}

	changed := feed.Feed{Watcher: watcher, Limits: w.limits}
	if file != nil {
		changed.Save = feed.SaveTo(watcher, func(s *watch.State) error {
			s.Source = source
			return cli.WriteError("state", w.stateFile, file.Save(s))
		})
	}

	if argv == nil {
		return w.wrapTimeout(cmd, a.IO.Print(eventsView(a, w.flattenEvents(changed.Batches(ctx)), w.values)))
	}

	t, err := a.Sessions.Target(ctx)
	if err != nil {
		return err
	}
	w.onChange.OnMessage, w.onChange.OnWarning = a.IO.Notice, a.IO.Warn
	w.onChange.Command = commandForEvents(a, t, argv, w.diff)
	code, err := changed.Run(ctx, w.onChange.Options)
	if err != nil {
		return w.wrapTimeout(cmd, err)
	}
	return cli.Exit(code)
}

// wrapTimeout adds the command name and path to err if the watch timed out.
func (w *watchFlags) wrapTimeout(cmd *cobra.Command, err error) error {
	if errors.Is(err, watch.ErrNotYet) {
		return &cli.Failure{Op: cli.CommandName(cmd), Path: w.paths[0], Err: err, Hint: "the time given with --for ran out before --until or --count was satisfied"}
	}
	return err
}

// flattenEvents converts batches of events to a stream of output rows.
func (w *watchFlags) flattenEvents(batches iter.Seq2[[]watch.Event, error]) iter.Seq2[eventOutput, error] {
	return func(yield func(eventOutput, error) bool) {
		for events, err := range batches {
			if err != nil {
				yield(eventOutput{}, err)
				return
			}
			for _, e := range events {
				if !yield(newEventOutput(e, w.values, w.diff), nil) {
					return
				}
			}
		}
	}
}

// findUnseparatedCommand detects a child command typed without "--". It returns the first of args[1:] that
// looks like a program, or "". A lone word such as "test" counts as a znode even if such a program exists. A
// command must have arguments or be a path to an executable, such as ./reload.sh.
func findUnseparatedCommand(args []string) string {
	for i := 1; i < len(args); i++ {
		program, _, hasArguments := strings.Cut(args[i], " ")
		if hasArguments || i < len(args)-1 || strings.Contains(program, "/") {
			if _, err := exec.LookPath(program); err == nil {
				return args[i]
			}
		}
		if !strings.HasPrefix(args[i], "/") {
			break // after a relative path, treat later words as relative paths too
		}
	}
	return ""
}
