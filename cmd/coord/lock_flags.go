package coord

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// envLocks lists the locks that a command runs under, each on a line: the servers and the path. It
// is for finding a command that would wait for itself.
const envLocks = "ZOOCTL_LOCKS"

// lockRequest is a request for a lock, a permit or leadership, to run a command while it is held.
type lockRequest struct {
	recipes.LockOptions

	what    string   // "the lock"
	others  []string // further paths that acquire takes
	verbose bool     // show the queue position also without a terminal
	busy    exitCode // the exit code that replaces 75
	acquire func(ctx context.Context, conn *ops.Conn, path string, opts recipes.LockOptions) (*recipes.Held, error)
	// queue, if set, returns the holders and the waiters, if recipes.Queue does not.
	queue func(ctx context.Context, conn *ops.Conn, path string) ([]recipes.Queued, error)
	// keep, if set, is called instead of running a command, with the environment of that command.
	keep func(held *recipes.Held, env []string) error
	// during, if set, returns the context of the command.
	during func(ctx context.Context, conn *ops.Conn, held *recipes.Held) (context.Context, func())

	wasHeld bool
}

func (h *lockRequest) flags(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&h.Try, "try", "n", false, "do not wait; exit with 75 if "+h.what+" is taken")
	spec.WaitVar(cmd, &h.Wait)
	cmd.Flags().VarP(&h.busy, "conflict-exit-code", "E", "exit with `N` instead of 75 without "+h.what)
	cmd.Flags().BoolVarP(&h.verbose, "verbose", "v", false, "show the place in the queue, even if stderr is not a terminal")
}

// exitCode is the value of a flag that is an exit status; nil is none.
type exitCode struct{ code *int }

// Set parses s.
func (e *exitCode) Set(s string) error {
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 || n > 255 {
		return errors.New("not an exit status: want 0 to 255")
	}
	e.code = &n
	return nil
}

// String writes e.
func (e *exitCode) String() string {
	if e.code == nil {
		return ""
	}
	return strconv.Itoa(*e.code)
}

// Type names the value in help.
func (*exitCode) Type() string { return "status" }

// runHolding acquires what h asks for at path, runs argv while it is held, and returns the result of
// the command line.
func runHolding(a *cli.App, cmd *cobra.Command, path string, h *lockRequest, argv []string) error {
	o, err := runWhileHeld(a, cmd, path, h, argv)
	return holdResult(a, cmd, path, h, o, err)
}

// holdResult turns the results of runWhileHeld into that of the command line.
func holdResult(a *cli.App, cmd *cobra.Command, path string, h *lockRequest, o runner.Outcome, err error) error {
	if errors.Is(err, recipes.ErrDone) {
		a.Notice(path + ": " + err.Error())
		return nil
	}
	conflict := !h.wasHeld && (errors.Is(err, recipes.ErrBusy) || errors.Is(err, recipes.ErrWaited))
	err = a.ChildResult(cmd.Context(), cmd, path, o, err)
	if conflict && h.busy.code != nil {
		p := a.Explain(err)
		p.Code = *h.busy.code
		a.ShowProblem(p)
		return cli.Reported(p.Code)
	}
	return err
}

// runWhileHeld acquires what h asks for at path, and runs argv while it is held. If the session is
// lost before that, only the place in the queue is lost, and it queues again.
func runWhileHeld(a *cli.App, cmd *cobra.Command, path string, h *lockRequest, argv []string) (o runner.Outcome, err error) {
	wait := spec.WaitOf(cmd)
	if h.Try && wait.Given {
		return o, cli.UsageErrorf(cmd, "--try and --wait exclude each other")
	}
	if !runner.Supported() {
		return o, runner.ErrUnsupported
	}
	run, err := childUnder(a, cmd, argv, append([]string{path}, h.others...)...)
	if err != nil {
		return o, err
	}
	if h.keep == nil {
		if err := run.Check(); err != nil {
			return o, err
		}
	}
	ctx := cmd.Context()
	late := errtext.New(recipes.ErrWaited, "%s did not become free in time", h.what)
	opts := h.LockOptions
	h.wasHeld = false
	opts.Try = h.Try || wait.Once()
	opts.Wait = 0
	opts.Tell = a.Notice
	opts.Guard = h.keep == nil && !run.NoGuard
	if cmd.Flags().Changed("grace") {
		opts.Grace = run.Grace
	}
	opts.Terms.Asked = time.Now()
	var first sync.Once
	a.NotifyStatus(runner.EventWaiting, path)
	err = a.WithSessionFor(ctx, h.Wait, late, func(waiting context.Context, conn *ops.Conn) error {
		first.Do(func() { warnOfShortSession(a, conn) })
		h.ready("waiting for", path)
		quiet := showQueuePosition(a, conn, path, h)
		held, err := h.acquire(waiting, conn, path, opts)
		quiet()
		if err != nil {
			return cli.TimeoutCause(waiting, err)
		}
		h.wasHeld = true
		h.ready("holding", path)
		if h.keep != nil {
			return h.started(h.keep(held, run.Env))
		}
		during := ctx
		if h.during != nil {
			var stop func()
			during, stop = h.during(ctx, conn, held)
			defer stop()
		}
		o, err = held.Run(during, run)
		if o.Lost {
			h.ready("lost", path)
		}
		if err = h.started(err); h.wasHeld && !o.Lost {
			a.NotifyStatus(runner.EventReleased, path)
		}
		return err
	})
	return o, err
}

// ready tells systemd the state. A standby is ready too: it may wait for days. With keep, the script is the
// service.
func (h *lockRequest) ready(state, path string) {
	if h.keep == nil {
		sdnotify.Ready(state + " " + h.what + " at " + path)
	}
}

// started returns the error of the work. If the lock was lost before the work started, it returns
// that of a lost session, so that the client queues again.
func (h *lockRequest) started(err error) error {
	if errors.Is(err, runner.ErrNoLease) {
		h.wasHeld = false
		return fmt.Errorf("%w: %w", ops.ErrSessionExpired, err)
	}
	return err
}

// childUnder returns the command that will run under the locks at paths. It fails if this process
// runs under one of them already: it would wait for itself.
func childUnder(a *cli.App, cmd *cobra.Command, argv []string, paths ...string) (runner.Command, error) {
	t, err := a.Target(cmd.Context())
	if err != nil {
		return runner.Command{}, err
	}
	above := a.Shell.Getenv(envLocks)
	held := strings.Split(above, "\n")
	for _, path := range paths {
		this := t.String() + " " + path
		if slices.Contains(held, this) {
			return runner.Command{}, &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: &cli.UsageError{
				Reason: "this process runs under that lock already, and would wait for itself", Hint: "release it first, or take another lock",
			}}
		}
		above += "\n" + this
	}
	run := a.ChildCommand(t, argv)
	run.Env = append(run.Env, envLocks+"="+strings.TrimPrefix(above, "\n"))
	return run, nil
}
