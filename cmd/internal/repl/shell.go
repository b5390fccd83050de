package repl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/statusline"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/shell"
)

func newShell(a *cli.App) *cobra.Command {
	var text string
	cmd := &cobra.Command{
		Use:        "shell",
		Aliases:    []string{"repl", "cli"},
		SuggestFor: []string{"console", "interactive"},
		Short:      "Open an interactive shell with znode completion",
		Long: `Work with an ensemble interactively, with completion of commands and znodes.

On a terminal, --servers, --context or --cluster without a command also opens the shell.

Type commands without the word zooctl. Commands share one session, so ephemeral znodes exist until
the shell exits. A relative path always refers to a znode. To pass a local file to cp, mv or diff,
write @FILE. To store a file in a znode, use --file.

  'a b' "a b"  quote whole words as in bash; {"a":1} and C:\temp need no quotes
  $?           the last exit code; no other variables are expanded
  ; && ||      separate commands
  &            run the command in the background; see 'jobs' and 'kill'
  | >          pipe or redirect; sh handles the text up to the next ; && or ||
  !            run the rest of the line in sh, where rm and mv act on local files
  <<EOF        start a here-document; quoted text and JSON can also span lines

You can pipe output back into a zooctl command, as in: get /a | sed s/x/y/ | set /a -. Put spaces
around operators, because znode names can contain the same characters. Pasted text runs only after
you press Enter.

The shell has no loops and no $(…). For those, start the line with !, and write zooctl before each
zooctl command. Write zooctl after xargs too, and use absolute paths.

A script on stdin stops at the first line that fails, and returns its exit code. After ; or a
newline in -c, the next command runs even after a failure, so use && if it depends on success. No
further command runs after a termination signal. With a script on stdin, the shell prints a newline
between commands if a value does not end with one.`,
		Example: `  zooctl shell
  zooctl shell -c 'get /app/config | wc -c'
  zooctl shell < commands.txt`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.ExitsLikeAnyCommand(), spec.HelpTopic("keys")),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if a.Shell.InShell {
				return cli.UsageErrorf(cmd, "cannot start a shell inside a shell")
			}

			if err := a.Sessions.CheckEnsembleConflict(); err != nil {
				return err
			}

			a.Sessions.KeepEnsemble()
			a.Line.Ensemble = cli.Ensemble{} // clear the flags' selection, so that 'use' can switch ensembles

			if cmd.Flags().Changed("command") {
				status := awaitLastWatch(cmd.Context(), a, newTopLevelShell(cmd.Context(), a).Eval(cmd.Context(), text))
				if a.Shell.Exited {
					status = a.Shell.ExitStatus
				}
				return cli.Exit(status)
			}
			return cli.Exit(runShell(cmd.Context(), a, historyFile(a)))
		},
	}

	cmd.Flags().StringVarP(&text, "command", "c", "", "run the commands in `LINE`, and return their exit code")
	return cmd
}

// runShell runs the shell, interactively on a terminal or as a script from stdin, and returns its exit code.
func runShell(ctx context.Context, a *cli.App, history string) int {
	s := newTopLevelShell(ctx, a)
	if a.IO.CanPrompt && a.IO.Terminal {
		return runInteractive(ctx, a, s, history)
	}

	a.Shell.Script = true
	if a.IO.CanPrompt {
		s.In = input.Reader(ctx, s.In) // detects lines that the terminal has truncated
	}

	script := plaintext.NewReader(s.In)
	script.MaxLine = maxSourceLine
	script.UTF8 = true
	s.In = script
	s.OnStop = func(line int) { reportStoppedScript(a, "", line) }
	return awaitLastWatch(ctx, a, s.Lines(ctx))
}

// reportStoppedScript says at which line a script failed. The error has been printed by then, so the message cannot
// be part of a JSON error. It is omitted if a program may parse that error.
func reportStoppedScript(a *cli.App, prefix string, line int) {
	_, onTerminal := statusline.AsTerminal(a.IO.Err)
	isJSON := a.IO.Output == "json" || a.Shell.LastErrorIsJSON.Load()
	if isJSON && !onTerminal {
		return
	}
	a.IO.Notice(fmt.Sprintf("%sthe script stopped at line %d; the remaining lines did not run", prefix, line))
}

// newTopLevelShell creates the top-level shell and initializes the shell state in a.
func newTopLevelShell(ctx context.Context, a *cli.App) *shell.Shell {
	s := newCommandShell(ctx, a)

	earlier := &redoHistory{mainShell: s}
	s.OnLine = func(line string) {
		earlier.add(line)
		a.Shell.RunningLine = line
	}

	async := a.Clone()
	if a.IO.Terminal {
		async.IO.Err = s.Beside()
	}

	a.Shell.InShell = true
	a.Shell.Redo = earlier.redo
	a.Shell.Watches = &watches.Set{Out: s.Beside(), Terminal: a.IO.Terminal, Notice: async.IO.Notice}
	return s
}

// awaitLastWatch blocks if a script's last command was addWatch, since such a script exists only to print
// changes.
func awaitLastWatch(ctx context.Context, a *cli.App, status int) int {
	if status != 0 || a.Shell.Watches.AwaitLast == nil {
		return status
	}

	ctx, stop := cli.WhileRead(ctx, a.IO.Out)
	defer stop()
	return a.Shell.Watches.AwaitLast(ctx)
}

// newCommandShell returns a shell whose commands inherit a's settings and streams.
func newCommandShell(ctx context.Context, a *cli.App) *shell.Shell {
	line := a.Clone()

	var s *shell.Shell
	async := func() io.Writer {
		if !slices.Contains(a.Shell.Shells, s) {
			a.Shell.Shells = append(a.Shell.Shells, s)
		}
		return s.Beside()
	}

	nextCommand := func() {
		if a.Shell.Watches != nil {
			a.Shell.Watches.AwaitLast = nil
		}
	}

	var writer pipeWriter
	redirect := func(ctx context.Context, words []string, in io.Reader, out io.Writer) int {
		nextCommand()
		command := line.Clone()
		command.IO.InRedirected = in != nil

		this := line.IO.Streams
		switch {
		case in != nil:
			this.In = in
			this.CanPrompt = false
		case line.Shell.Script:
			this.In = cli.NoInput // stdin holds the rest of the script
		}

		ensureNewline(line)
		if out == nil {
			if status, started := startIfLasting(ctx, command, async, expandAlias(line, words)); started {
				return status
			}
			return runWithAliases(ctx, command.Nested(this), words)
		}

		this.Out = out
		this.Terminal = false
		// Prompt only as a last resort, because the program that reads the pipe may be using the terminal.
		this.CanPrompt = false

		defer func() { line.Shell.MidLine = false }() // the output was redirected
		ctx, done := writer.start(ctx)
		defer done()
		return runWithAliases(ctx, command.Nested(this), words)
	}

	// The whole command tree is too slow to build on every key press, and most scripts never need it.
	root := sync.OnceValue(func() *cobra.Command {
		root := line.Command(nil).Root()
		root.Commands() // the first call sorts in place, so make it before highlighting and completion share the tree
		return root
	})

	s = &shell.Shell{
		In:         a.IO.In,
		Out:        a.IO.Out,
		Err:        a.IO.Err,
		Prompt:     func() string { return prompt(a) },
		Warn:       func() bool { return a.Sessions.PromptState().Protected },
		Run:        func(ctx context.Context, words []string) int { return redirect(ctx, words, nil, nil) },
		Redirect:   redirect,
		ReadsInput: func(words []string) bool { return readsInput(line.Command(expandAlias(line, words))) },
		System: func(ctx context.Context, text string, in io.Reader) int {
			if in == nil {
				nextCommand()
				ensureNewline(line)
				if !line.Shell.Script {
					in = line.IO.In
				}
			}
			return runSystem(ctx, line.Clone(), text, in, &writer)
		},
		FindCommand: func(words []string) ([]int, bool) { return findCommand(root(), a.Shell.Aliases, words) },
		IsMissingPath: func(words []string, word string) bool {
			return a.Shell.AtPrompt() && isMissingPath(ctx, line, expandAlias(line, words), word)
		},
		ProbePath: func(ctx context.Context, words []string, word string) (bool, error) {
			if a.Shell.AtPrompt() {
				return false, nil
			}
			return deletesMissingPath(ctx, line, expandAlias(line, words), word)
		},
		MayPrompt: func(words []string) bool {
			words = expandAlias(line, words)
			isService := slices.Contains(words, "--watch") // it may never print anything
			return a.Shell.AtPrompt() && !isService && spec.Has(line.Command(words), spec.UsesMutationPipeline)
		},
		Check: func(words []string, systemCommand string) error {
			if !a.Shell.AtPrompt() {
				return nil
			}
			return checkLocalRemoval(expandAlias(line, words), systemCommand, a.Shell.Dir)
		},
		Complete: func(ctx context.Context, words []string) []shell.Suggestion {
			return complete(ctx, line, root(), words)
		},
		CompleteFile: func(_ context.Context, word string) []shell.Suggestion { return suggestFiles(line, word) },
		Fail: func(err error) int {
			if _, ok := errors.AsType[*shell.SyntaxError](err); ok || errors.Is(err, input.ErrTruncated) {
				err = &cli.Failure{Op: "shell", Err: &cli.UsageError{Reason: err.Error()}}
			}
			return line.Reporter.Report(context.Background(), err)
		},
		OnMessage:      line.IO.Notice,
		Leave:          func() (int, bool) { return a.Shell.ExitStatus, a.Shell.Exited },
		SuspendSignals: a.Shell.Signals().Suspend,
		Secret:         target.HoldsSecret,
		Busy:           a.Shell.Signals().AreLeftToChild,
		Interrupted:    func() error { return scriptInterruption(a) },
	}

	s.Start = func(ctx context.Context, words []string) int {
		nextCommand()
		return startBackgroundJob(ctx, line, async(), expandAlias(line, words))
	}
	return s
}

// scriptInterruption returns an error if a signal has asked a non-interactive shell to stop.
func scriptInterruption(a *cli.App) error {
	if a.Shell.Interactive {
		return nil
	}
	return a.Shell.Signals().Interruption()
}

// readsInput reports whether cmd, or the child command it runs, can read from a pipe. After "|", any other
// name refers to the system program, such as grep, diff or find.
func readsInput(cmd *cobra.Command) bool {
	return spec.Has(cmd, spec.ReadsInput) || (spec.Has(cmd, spec.Program) && cmd.Parent() != cmd.Root())
}

// runSystem runs text with the system shell, passing the current ensemble in the environment. The command
// owns the terminal while it runs, and its processes are cleaned up when it exits.
func runSystem(ctx context.Context, a *cli.App, text string, in io.Reader, writer *pipeWriter) int {
	var env []string
	if t, err := a.Sessions.Target(ctx); err == nil { // the command may not need an ensemble
		env = a.Sessions.ShellEnvironment(t)
	} else if e := a.Shell.Ensemble; e.Count() > 0 {
		// A nested zooctl must fail too, rather than fall back to another ensemble.
		env = append(os.Environ(), target.SelectionEnv(e)...)
	}

	run := a.Processes.Child(shellquote.ShellCommand(text), env)
	run.Stdin = in
	writer.interruptWith(&run, a.Shell)
	run.SurvivorsHint = "" // a system command takes no zooctl flags

	o, err := runner.Run(ctx, run, nil)
	return a.Reporter.Report(ctx, a.Processes.ChildResult(ctx, nil, "", o, err))
}

// ensureNewline prints a newline if the previous output in a script did not end with one. Znode data is
// printed verbatim, and the next output must not look like part of it.
func ensureNewline(a *cli.App) {
	if a.Shell.Script && a.Shell.MidLine {
		_, _ = io.WriteString(a.IO.Out, "\n") // the next write reports the error
		a.Shell.MidLine = false
	}
}

// minPromptPathWidth is the width up to which the prompt never shortens the working directory.
const minPromptPathWidth = 20

// prompt returns the prompt: the ensemble, the working directory, and whether writes are restricted.
func prompt(a *cli.App) string {
	s := a.Sessions.PromptState()

	state := ""
	if s.ReadOnly {
		state += "(read-only) "
	}
	if s.Disconnected {
		state += "(not connected) "
	}

	start := state + s.Name + " "
	dir := a.Shell.Dir
	if columns, _ := a.IO.Window(); columns > 0 { // leave about half of the row for the command
		room := max(columns/2-render.Width(start), minPromptPathWidth)
		dir = elide.Name(palette.Text{Plain: dir}, nil, room, render.Width).Plain
	}
	return start + dir + "> "
}

// historyFile returns the history file of the current context, or "" if there is no state directory.
func historyFile(a *cli.App) string {
	dir := a.Shell.Dirs().State
	if dir == "" {
		return ""
	}

	name := "history"
	if context := a.Sessions.PromptState().Context; context != "" {
		name += "-" + url.PathEscape(context)
	}
	return filepath.Join(dir, name)
}
