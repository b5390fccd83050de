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

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/cmd/progress"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
)

// App is the input, output and settings of one command line. State that outlives a line is in ShellState.
type App struct {
	In         io.Reader
	Out, Err   io.Writer
	Terminal   bool // Out is a terminal
	Answerable bool // see [App.CanPrompt]
	NoPager    bool // no answer waits for a key

	settings
	Line  line
	Shell *ShellState
}

// settings are the global flags. A line in a shell starts with those of the
// shell's own line.
type settings struct {
	auth           []string
	tls            tlsFlags
	kerberos       kerberosFlags
	maxBuffer      size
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
	outerFlags     []target.BoundFlags // of the enclosing lines, the outermost first
	IsSet          map[string]bool     // the settings that a flag or the environment has set
}

// line is the state of the line that runs.
type line struct {
	began    time.Time
	Words    []string
	read     token.Line // the words, taken apart
	cmd      *cobra.Command
	Ensemble Ensemble // named by its flags
	Target   *Target  // the resolved ensemble; nil until the first use

	flags    *pflag.FlagSet // the global ones; nil until they are parsed
	flagsFor Ensemble       // the only ensemble that gets their identities and TLS settings, if there is one

	answer           answerState
	answered         bool   // a YAML document was printed
	missing, nearest string // a path that does not exist, and a similar one that does

	confirmed bool            // the user has agreed to its writes
	unsaved   *mutation.Mark  // nil unless the command does its own writing
	selectors *selector.Tally // nil unless the command has any

	departure    *subprocess.Departure
	lastSession  *ops.Conn // of DialAfter
	service      bool      // waits for servers indefinitely
	chosenBefore bool      // the ensemble is that of 'context use': nothing on the line or in the environment named it
	Running      runFlags  // the flags of commands that run another under a lock
}

// New returns an App with nothing set, for the line that starts a program. newRoot makes the
// tree of commands for each line.
func New(in io.Reader, out, err io.Writer, getenv func(string) string, newRoot func(*App) *cobra.Command) App {
	return App{
		In: in, Out: out, Err: err,
		settings: settings{Output: "text", connectTimeout: Duration(5 * time.Second)},
		Shell:    &ShellState{Getenv: getenv, newRoot: newRoot, Dir: "/"},
	}
}

// Run runs one line and returns its exit status. It is the only way in: Main
// calls it with the program's arguments, a shell with the words of each line.
//
// Each line gets a copy of App and a tree of its own, because cobra keeps flag
// values and the context from one run of a tree to the next.
func (a App) Run(ctx context.Context, words []string) (status int) {
	words = a.withoutProgramName(words)
	a.outerFlags = append(slices.Clip(a.outerFlags), a.Line.boundFlags())
	a.Line = line{began: time.Now(), departure: subprocess.NewDeparture(), Words: slices.Clone(words)}
	a.IsSet = maps.Collect(maps.All(a.IsSet)) // unlike a clone, it is never nil
	a.auth = slices.Clone(a.auth)
	defer func() {
		if r := recover(); r != nil {
			stack := debug.Stack()
			if again, ok := r.(interface{ Stack() []byte }); ok { // a panic of another goroutine, raised again here
				stack = again.Stack()
			}
			status = a.Report(ctx, &panicked{r, stack})
		}
	}()
	root := a.Shell.newRoot(&a)
	root.SetArgs(a.wordsForCobra(root))
	cmd, err := root.ExecuteContextC(token.WithLine(ctx, a.Line.read))
	a.Line.cmd = cmd
	a.nameUnmatched(err)
	a.explainEmptyAnswer(err)
	a.findNearestPath(ctx, err)
	a.finishUnsaved(err)
	status = a.Report(ctx, err)
	a.stopEvaluatingShell(cmd, status)
	if status != 0 && spec.Has(cmd, spec.Evaluated) && a.Output == "text" {
		fmt.Fprintf(a.Out, "(exit %d)\n", status)
	}
	return status
}

// Begin runs before every command: it completes the settings, and refuses a write that
// --read-only, the context or a lost lock forbids.
func (a *App) Begin(cmd *cobra.Command) error {
	a.Line.cmd = cmd
	if rate, given := spec.RateOf(cmd); given {
		if rate <= 0 {
			return UsageErrorf(cmd, "--rate: want a number above 0")
		}
		cmd.SetContext(ops.WithPace(cmd.Context(), ops.Pace{Rate: rate}))
	}
	if err := checkArgCount(cmd); err != nil {
		return err
	}
	if err := a.checkGitBash(cmd); err != nil {
		return err
	}
	if err := a.completeSettings(cmd); err != nil {
		return err
	}
	if err := a.resolveArguments(cmd); err != nil {
		return err
	}
	if err := a.checkRepeatedFlags(cmd); err != nil {
		return err
	}
	pointToWait(a, cmd)
	if err := a.checkStars(cmd); err != nil {
		return err
	}
	if err := a.checkUnknownEnsembles(cmd); err != nil {
		return err
	}
	dryRun, _ := cmd.Flags().GetBool("dry-run") // false also if the command lacks the flag
	if dryRun {
		cmd.SetContext(dryrun.With(cmd.Context(), &dryrun.Log{}))
	}
	if spec.Of(cmd).Access != spec.AccessWrite || spec.Has(cmd, spec.Gated) || dryRun {
		return nil
	}
	return a.CheckWritable(cmd)
}

// Path returns the znode that arg names. A relative path starts at the shell's working directory, or at "/"
// outside a shell. The operation validates the result.
func (a *App) Path(arg string) string { return argument.Absolute(a.Shell.Dir, arg) }

// Paths is Path for each of args, and the working directory if there is none.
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

// Print shows an answer.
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
		if a.Line.answered && !render.IsStream(v) {
			fmt.Fprintln(w, "---") // or the fields of two answers would merge
		}
		a.Line.answered = true
	}
	out := newlineTracker{w: w}
	columns, _ := a.Window()
	err := render.Printer{
		Out: &out, Format: a.Output, Terminal: a.Terminal, Width: columns,
		Colour: palette.Wanted(a.Shell.Getenv),
	}.Print(v)
	a.Shell.MidLine = out.open
	a.recordAnswer(v, out.used)
	return err
}

// Progress returns a bar for long work: on a terminal, stderr shows how many of total steps are done. A
// total of 0 is unknown. The caller stops it before it prints anything.
func (a *App) Progress(what string, total int) *progress.Bar {
	if a.Quiet {
		return progress.Start(nil, what, total)
	}
	return progress.Start(a.Err, what, total)
}

// newlineTracker records whether the last byte written was a newline.
type newlineTracker struct {
	w    io.Writer
	open bool
	used bool // a byte was written
}

func (e *newlineTracker) Write(b []byte) (int, error) {
	n, err := e.w.Write(b)
	if n > 0 {
		e.open, e.used = b[n-1] != '\n', true
	}
	return n, err
}

// Dirs returns the folders of the user's files.
func (a *App) Dirs() config.Dirs { return config.Find(a.Shell.Getenv) }
