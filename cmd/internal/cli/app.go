package cli

import (
	"context"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// App is one invocation of zooctl. It parses the command line and connects the parts that do the work. Each part has
// its own state, and refers only to parts that are listed above it.
//
// The parts point to each other, so an App must not be copied by assignment. Use [App.Clone].
type App struct {
	Shell    *ShellState // outlives the invocation
	Settings Settings
	Line     Invocation

	IO        IO
	Sessions  Sessions
	Mutations Mutations
	Processes Processes
	Reporter  Reporter
}

// New returns a top-level App with default settings. newRoot builds the command tree for each invocation.
func New(in io.Reader, out, err io.Writer, getenv func(string) string, newRoot func(*App) *cobra.Command) *App {
	a := &App{
		Shell:    &ShellState{Getenv: getenv, newRoot: newRoot, Dir: "/"},
		Settings: Settings{connectTimeout: Duration(5 * time.Second)},
		IO:       IO{Streams: Streams{In: in, Out: out, Err: err}, Output: "text"},
		Sessions: Sessions{outages: &session.OutageLimiter{}},
	}
	a.link()
	return a
}

// link gives each part its dependencies. It must be called again after a part has been copied or replaced.
func (a *App) link() {
	a.Line.shell = a.Shell

	a.IO.shell = a.Shell
	a.IO.line = &a.Line
	a.IO.timeout = &a.Settings.timeout

	a.Sessions.shell = a.Shell
	a.Sessions.settings = &a.Settings
	a.Sessions.line = &a.Line
	a.Sessions.io = &a.IO

	a.Mutations.shell = a.Shell
	a.Mutations.settings = &a.Settings
	a.Mutations.line = &a.Line
	a.Mutations.io = &a.IO
	a.Mutations.sessions = &a.Sessions
	a.Mutations.onLock = func(ctx context.Context, node string) (*Sessions, error) {
		on, err := a.OnLock(ctx, node)
		return &on.Sessions, err
	}

	a.Processes.shell = a.Shell
	a.Processes.settings = &a.Settings
	a.Processes.line = &a.Line
	a.Processes.io = &a.IO
	a.Processes.sessions = &a.Sessions

	a.Reporter.shell = a.Shell
	a.Reporter.settings = &a.Settings
	a.Reporter.line = &a.Line
	a.Reporter.io = &a.IO
	a.Reporter.sessions = &a.Sessions
	a.Reporter.commandTree = func() *cobra.Command { return a.Command(nil) }
}

// Clone returns a copy of a whose settings, streams and ensemble can be changed without affecting a. The two share
// the [ShellState].
func (a *App) Clone() *App {
	other := *a
	other.link()
	return &other
}

// Nested returns an App for commands that run inside this one, such as a shell's commands. It inherits the
// settings and uses the streams s.
func (a *App) Nested(s Streams) *App {
	other := a.Clone()
	other.IO.Streams = s
	return other
}

// ForBackgroundJob is like [App.Nested], but the result has its own [ShellState], which the caller must close.
func (a *App) ForBackgroundJob(s Streams) *App {
	job := a.Nested(s)
	job.Shell = a.Shell.forBackgroundJob()
	job.link()
	return job
}

// Run executes one command line and returns its exit code. It is the single entry point: Main calls it with
// the program's arguments, and a shell with the words of each line.
//
// Each invocation gets its own App and a new command tree, because cobra retains flag values and the
// context between runs of a tree.
func (a *App) Run(ctx context.Context, words []string) int {
	words = a.Shell.WithoutProgramName(words)
	return a.newInvocation(words).execute(ctx)
}

// newInvocation returns an App for the command line words. It inherits the settings and streams of a, but none of
// the state of a's own command.
func (a *App) newInvocation(words []string) *App {
	next := &App{
		Shell:    a.Shell,
		Settings: a.Settings.inherited(a.Line.boundFlags()),
		Line:     Invocation{startedAt: time.Now(), Words: slices.Clone(words)},
		IO:       a.IO.inherited(),
		Sessions: Sessions{outages: &session.OutageLimiter{}, offlineExit: subprocess.NewOfflineExit()},
	}
	next.link()
	return next
}

// execute runs the command line, reports its outcome and returns the exit code.
func (a *App) execute(ctx context.Context) (status int) {
	defer a.Shell.sessions.trace.save()()
	defer func() {
		if r := recover(); r != nil {
			stack := debug.Stack()
			// A panic that was re-raised from another goroutine carries its original stack.
			if again, ok := r.(interface{ Stack() []byte }); ok {
				stack = again.Stack()
			}
			status = a.Reporter.Report(ctx, &panicError{r, stack})
		}
	}()

	root := a.Shell.newRoot(a)
	root.SetArgs(a.wordsForCobra(root))
	cmd, err := root.ExecuteContextC(rollback.WithNotice(ctx, a.IO.Notice))
	a.Line.cmd = cmd

	a.Sessions.warnIfTimeoutExceeded()
	a.IO.reportUnmatched(err)
	a.IO.explainEmptyResult(err)
	a.Reporter.findNearestPath(ctx, err)
	a.Mutations.finishJournalMark(err)

	status = a.Reporter.Report(ctx, err)
	for _, line := range a.IO.errorNotices.close() {
		a.IO.Warn(line)
	}

	a.Reporter.printEnvFailureScript(cmd, status)
	if status != 0 && spec.Has(cmd, spec.OutputForEval) && a.IO.Output == "text" {
		fmt.Fprintf(a.IO.Out, "(exit %d)\n", status)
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

	args := a.newArgumentChecker()
	if err := args.checkGitBash(cmd); err != nil {
		return err
	}

	if err := a.resolveSettings(cmd); err != nil {
		return err
	}
	if err := args.resolveArguments(cmd); err != nil {
		return err
	}
	if err := args.checkRepeatedFlags(cmd); err != nil {
		return err
	}

	cmd.SetContext(a.Sessions.withExitCleanup(cmd))
	if err := args.checkGlobs(cmd); err != nil {
		return err
	}
	if err := args.checkUnknownEnsembles(cmd); err != nil {
		return err
	}

	// A background holder process does not track the use of --timeout, because its parent has already warned about it.
	if cmd.Flags().Changed("timeout") && a.Settings.timeout > 0 && !a.Shell.Background {
		a.Sessions.timeoutUse = &timeoutUse{inShell: a.Shell.InShell}
	}

	dryRun, _ := cmd.Flags().GetBool("dry-run") // false also if the command lacks the flag
	if dryRun {
		cmd.SetContext(dryrun.With(cmd.Context(), &dryrun.Log{}))
	}

	// A command that uses the mutation pipeline is checked there, and a dry run writes nothing.
	if spec.Of(cmd).Access != spec.AccessWrite || spec.Has(cmd, spec.UsesMutationPipeline) || dryRun {
		return nil
	}
	return a.Mutations.CheckWritable(cmd)
}
