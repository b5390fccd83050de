package cli

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// RunsCommand makes cmd take up to most paths, then "--" and a command to run.
func (a *App) RunsCommand(cmd *cobra.Command, most int, run func(cmd *cobra.Command, paths, argv []string) error) *cobra.Command {
	if cmd.Annotations == nil {
		cmd.Annotations = spec.Writes(spec.Znode.OneOrMore(), spec.Program)
	}
	cmd.Args = cobra.ArbitraryArgs
	cmd.ValidArgsFunction = a.CompletePaths(most)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		paths, argv, err := CutAtDash(cmd, args)
		wanted := "PATH"
		if most > 1 {
			wanted = "PATH…"
		}
		switch {
		case err != nil:
			return err
		case argv == nil:
			return Misused(cmd, "a command is missing: want %s -- CMD [ARG…]", wanted)
		case len(paths) == 0, len(paths) > most:
			return Misused(cmd, "want %s before --, got %d arguments", wanted, len(paths))
		}
		return run(cmd, a.Paths(paths), argv)
	}
	a.RunFlags(cmd)
	return cmd
}

// CutAtDash splits the arguments into those before "--" and the command after it, if any.
func CutAtDash(cmd *cobra.Command, args []string) (before, argv []string, err error) {
	switch dash := cmd.ArgsLenAtDash(); dash {
	case -1:
		return args, nil, nil
	case len(args):
		return nil, nil, Misused(cmd, "a command is missing after --")
	default:
		return args[:dash], args[dash:], nil
	}
}

// ChildCommand returns the command argv, set up to work on the ensemble of the line: with the line's
// input, output and signals, and with the servers in its environment. In a script of
// lines its input is empty: the lines that follow are not the command's.
func (a *App) ChildCommand(t *Target, argv []string) runner.Command {
	run := runner.Command{
		Argv: argv, Stdout: a.Out, Stderr: a.Err, Muffle: a.Mute, Deaf: a.Shell.inJob,
		Env:  resolverOf(a).ChildEnvironment(t),
		Tell: a.Notice,
	}
	if a.In != NoInput {
		run.Stdin = a.In
	}
	a.Line.Running.apply(&run)
	return run
}

// ChildResult converts the outcome of a child that ran under a lock, permit or leadership at path into the
// command's error.
func (a *App) ChildResult(ctx context.Context, cmd *cobra.Command, path string, o runner.Outcome, err error) error {
	if sig, ok := errors.AsType[*runner.SignalError](err); ok {
		return signalled{sig.Signal}
	}
	if o.Lost {
		err = cmp.Or(o.LostErr, ErrExpired)
		hint := "its command ended before another client could take over"
		if errors.Is(err, lease.ErrDeleted) || errors.Is(err, ops.ErrSessionExpired) { // the session ended before the command did
			hint = "another client may have taken over before its command had ended"
		}
		return &Failure{Op: CommandName(cmd), Path: path, Err: &lost{err}, Hint: hint}
	}
	if err == nil {
		a.Shell.ChildInterrupted = o.Typed && !a.Shell.InShell
		return Exit(o.Code)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if _, ok := errors.AsType[*Failure](err); ok {
		return err
	}
	return &Failure{Op: CommandName(cmd), Path: path, Err: TrimPath(err, path)}
}

// TrimPath returns err without the operation and path that a Failure adds again.
func TrimPath(err error, path string) error {
	_, text, ok := strings.Cut(err.Error(), " "+path+": ")
	if !ok {
		return err
	}
	return errtext.New(err, "%s", text)
}

// lost is the loss of a lock, permit or leadership while a child ran. It hides its cause, so that the exit
// code is always 79.
type lost struct{ why error }

func (l *lost) Error() string        { return "lost while running: " + l.why.Error() }
func (l *lost) Is(target error) bool { return target == ErrExpired }
