package cli

import (
	"context"
	"fmt"
	"io"
	"maps"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/progress"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// App holds the streams and settings of one invocation. State that outlives an invocation is in [ShellState].
type App struct {
	In         io.Reader
	Out, Err   io.Writer
	Terminal   bool // Out is a terminal
	Answerable bool // the user can answer prompts; see [App.CanPrompt]
	NoPager    bool // never send output to a pager

	// InRedirected is set if zooctl's shell gave the command its own stdin: a pipe, a file or a here-document.
	InRedirected bool

	settings
	Line  invocation
	Shell *ShellState
}

// settings holds the global flags. A command in a shell inherits the settings that the shell was started
// with.
type settings struct {
	auth           []string
	tls            tlsFlags
	kerberos       kerberosFlags
	maxBuffer      byteSize
	defaultACL     string
	Output         string
	connectTimeout Duration
	sessionTimeout Duration
	timeout        Duration
	Yes            bool
	readOnly       bool
	trace          bool
	fenced         bool
	Quiet          bool                // print errors, but no notices
	outerFlags     []target.BoundFlags // flags of the enclosing invocations, outermost first

	// IsSet holds the names of the global flags that were set on the command line or in the environment.
	IsSet map[string]bool
}

// invocation is the state of the command line being run.
type invocation struct {
	startedAt time.Time
	Words     []string
	parsed    token.Line // Words, tokenized
	cmd       *cobra.Command
	Ensemble  Ensemble // the ensemble selected by flags
	Target    *Target  // the resolved ensemble; nil until the first use

	flags          *pflag.FlagSet // the global flags; nil until parsed
	authFlagsScope Ensemble       // if set, authentication and TLS flags apply only to this ensemble

	result                     resultState
	printedYAML                bool   // a YAML document was printed
	missingPath, suggestedPath string // a path that does not exist, and a similar existing path to suggest

	writesConfirmed bool                 // the user has confirmed the command's writes
	journalMark     *mutation.NoUndoMark // journal mark for a command whose writes are not saved for undo, or nil
	selectors       *selector.Tally      // match counts of the command's patterns and other selectors, or nil

	timeoutUse   *timeoutUse     // nil without --timeout
	errorNotices *pendingNotices // see [App.ErrorWarning]

	outages *session.OutageLimiter // shared by all sessions on the Target

	offlineExit      *subprocess.OfflineExit
	isService        bool     // the command is a long-running service, so it waits for servers indefinitely
	reportsOutages   bool     // see [ReportOutages]
	usesSavedContext bool     // the ensemble comes from 'context use', not from a flag or environment variable
	Running          runFlags // flags for running a child command under a lock
}

// New returns a top-level App with default settings. newRoot builds the command tree for each invocation.
func New(in io.Reader, out, err io.Writer, getenv func(string) string, newRoot func(*App) *cobra.Command) App {
	return App{
		In:       in,
		Out:      out,
		Err:      err,
		settings: settings{Output: "text", connectTimeout: Duration(5 * time.Second)},
		Line:     invocation{outages: &session.OutageLimiter{}},
		Shell:    &ShellState{Getenv: getenv, newRoot: newRoot, Dir: "/"},
	}
}

// Run executes one command line and returns its exit code. It is the single entry point: Main calls it with
// the program's arguments, and a shell with the words of each line.
//
// Each invocation gets a copy of the App and a new command tree, because cobra retains flag values and the
// context between runs of a tree.
func (a App) Run(ctx context.Context, words []string) (status int) {
	words = a.withoutProgramName(words)

	// Start a new invocation. The slices and the map are copied, so that changes do not reach the caller's App.
	a.outerFlags = append(slices.Clip(a.outerFlags), a.Line.boundFlags())
	a.Line = invocation{startedAt: time.Now(), offlineExit: subprocess.NewOfflineExit(), Words: slices.Clone(words), errorNotices: &pendingNotices{}}
	a.Line.outages = &session.OutageLimiter{}
	a.IsSet = maps.Collect(maps.All(a.IsSet)) // unlike maps.Clone, this never returns nil
	a.auth = slices.Clone(a.auth)

	defer a.Shell.trace.save()()
	defer func() {
		if r := recover(); r != nil {
			stack := debug.Stack()
			// A panic that was re-raised from another goroutine carries its original stack.
			if again, ok := r.(interface{ Stack() []byte }); ok {
				stack = again.Stack()
			}
			status = a.Report(ctx, &panicError{r, stack})
		}
	}()

	root := a.Shell.newRoot(&a)
	root.SetArgs(a.wordsForCobra(root))
	cmd, err := root.ExecuteContextC(rollback.WithNotice(ctx, a.Notice))
	a.Line.cmd = cmd

	a.warnIfTimeoutExceeded()
	a.reportUnmatched(err)
	a.explainEmptyResult(err)
	a.findNearestPath(ctx, err)
	a.finishJournalMark(err)

	status = a.Report(ctx, err)
	for _, line := range a.Line.errorNotices.close() {
		a.Warn(line)
	}

	a.printEnvFailureScript(cmd, status)
	if status != 0 && spec.Has(cmd, spec.OutputForEval) && a.Output == "text" {
		fmt.Fprintf(a.Out, "(exit %d)\n", status)
	}

	return status
}

// Begin runs before every command. It resolves and validates the settings and arguments, and rejects writes
// forbidden by --read-only, the context or a lost lock.
func (a *App) Begin(cmd *cobra.Command) error {
	a.Line.cmd = cmd
	if rate, given := spec.RateOf(cmd); given {
		if rate <= 0 {
			return UsageErrorf(cmd, "--rate must be greater than 0")
		}
		cmd.SetContext(ops.WithPace(cmd.Context(), ops.Pace{Rate: rate}))
	}

	if err := checkTypographicFlags(cmd); err != nil {
		return err
	}
	if err := checkArgCount(cmd); err != nil {
		return err
	}
	if err := a.checkGitBash(cmd); err != nil {
		return err
	}

	if err := a.resolveSettings(cmd); err != nil {
		return err
	}
	if err := a.resolveArguments(cmd); err != nil {
		return err
	}
	if err := a.checkRepeatedFlags(cmd); err != nil {
		return err
	}

	cmd.SetContext(a.withExitCleanup(cmd))
	if err := a.checkGlobs(cmd); err != nil {
		return err
	}
	if err := a.checkUnknownEnsembles(cmd); err != nil {
		return err
	}

	// A background holder process does not track the use of --timeout, because its parent has already warned about it.
	if cmd.Flags().Changed("timeout") && a.timeout > 0 && !a.Shell.Background {
		a.Line.timeoutUse = &timeoutUse{inShell: a.Shell.InShell}
	}

	dryRun, _ := cmd.Flags().GetBool("dry-run") // false also if the command lacks the flag
	if dryRun {
		cmd.SetContext(dryrun.With(cmd.Context(), &dryrun.Log{}))
	}

	// A command that uses the mutation pipeline is checked there, and a dry run writes nothing.
	if spec.Of(cmd).Access != spec.AccessWrite || spec.Has(cmd, spec.UsesMutationPipeline) || dryRun {
		return nil
	}
	return a.CheckWritable(cmd)
}

// Path converts arg to an absolute znode path. A relative path starts at the shell's working directory, or at
// "/" outside a shell. The result is not validated until an operation uses it.
func (a *App) Path(arg string) string { return argument.Absolute(a.Shell.Dir, arg) }

// Pattern is like [App.Path], but for an argument that may be a glob pattern. The components that it shares with the
// shell's working directory are marked as literal, so the result is meant for [ops.Conn.Glob] and other functions that
// take patterns. Use Path in messages.
func (a *App) Pattern(arg string) string { return pattern.Anchor(a.Path(arg), a.Shell.Dir) }

// Paths applies [App.Path] to each argument. If args is empty, it returns the working directory.
func (a *App) Paths(args []string) []string {
	if len(args) == 0 {
		return []string{a.Shell.Dir}
	}

	paths := make([]string, len(args))
	for i, arg := range args {
		paths[i] = a.Path(arg)
	}
	return paths
}

// Print writes a command's result in the selected output format, through a pager if appropriate.
func (a *App) Print(v render.View) error {
	if a.Shell.Show != nil && a.Terminal && a.Output == "text" {
		if shown, err := a.Shell.Show(a.Line.cmd.Context(), a, v); shown {
			return err
		}
	}

	if a.mayPage(v) {
		return a.Paged(a.Line.cmd.Context(), func(w io.Writer) error { return a.printTo(w, v) })
	}
	return a.printTo(a.Out, v)
}

func (a *App) printTo(w io.Writer, v render.View) error {
	if a.Output == "yaml" {
		if a.Line.printedYAML && !render.IsStream(v) {
			fmt.Fprintln(w, "---") // otherwise consecutive documents would merge
		}
		a.Line.printedYAML = true
	}

	out := newlineTracker{w: w}
	columns, _ := a.Window()
	err := render.Printer{
		Out:      &out,
		Format:   a.Output,
		Terminal: a.Terminal,
		Width:    columns,
		Colour:   palette.Enabled(a.Shell.Getenv),
	}.Print(v)

	a.Shell.MidLine = out.midLine
	a.recordResult(v, out.wroteAny)
	return err
}

// Progress starts a progress bar, which is shown on stderr if that is a terminal. total is the number of
// steps, or 0 if unknown. The caller must stop the bar before printing anything.
func (a *App) Progress(what string, total int) *progress.Bar {
	if a.Quiet {
		return progress.Start(nil, what, total)
	}
	return progress.Start(a.Err, what, total)
}

// newlineTracker records whether the last byte written was a newline.
type newlineTracker struct {
	w        io.Writer
	midLine  bool
	wroteAny bool // a byte was written
}

func (t *newlineTracker) Write(b []byte) (int, error) {
	n, err := t.w.Write(b)
	if n > 0 {
		t.midLine = b[n-1] != '\n'
		t.wroteAny = true
	}
	return n, err
}

// Dirs returns zooctl's per-user directories.
func (a *App) Dirs() config.Dirs { return config.Find(a.Shell.Getenv) }
