package coord

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/coord/internal/holding"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// envLocks is the environment variable that lists the locks a command runs under, one "SERVERS PATH" per
// line. It is used to detect a command that would deadlock on its own lock.
const envLocks = "ZOOCTL_LOCKS"

// lockFlags are the flags of a command that waits for a lock, a permit or leadership.
type lockFlags struct {
	holding.Request

	id           string
	isService    bool         // wait indefinitely for the first connection, as a long-running service should
	conflictCode exitCodeFlag // replaces exit code 75 when the resource is busy
	skipCode     exitCodeFlag // replaces exit code 0 when --once or --once-per skips the command
}

func (f *lockFlags) addFlags(cmd *cobra.Command, resource holding.Resource) {
	f.Resource = resource
	spec.TryVar(cmd, &f.Try, "zooctl cannot acquire "+resource.Name)
	spec.WaitVar(cmd, &f.Wait)
	cmd.Flags().StringVar(&f.id, "id", "", "`ID`: the name shown to other clients (default HOST:PID)")
	cmd.Flags().VarP(&f.conflictCode, "conflict-exit-code", "E", "exit with code `N` instead of 75 (busy) if "+resource.Name+" is not acquired")
	cmd.Flags().BoolVarP(&f.Verbose, "verbose", "v", false, "report the queue position while waiting, even without a terminal")
}

// holdFunc acquires a resource and does work while holding it, like [holding.Request.Run].
type holdFunc func(context.Context, holding.Client, runner.Command) (holding.Result, error)

// run validates the flags, fills in the rest of f.Request, and calls hold. It returns the error that
// determines zooctl's exit code.
func (f *lockFlags) run(a *cli.App, cmd *cobra.Command, paths, argv []string, hold holdFunc) error {
	wait := spec.WaitOf(cmd)
	if f.Try && wait.Given {
		return cli.UsageErrorf(cmd, "--try and --wait cannot be used together")
	}
	if strings.ContainsRune(f.id, '\n') {
		return cli.UsageErrorf(cmd, "--id must not contain a newline")
	}

	if f.id != "" {
		f.Data = []byte(f.id)
	}

	if !runner.Supported() {
		return f.exitError(a, cmd, paths[0], holding.Result{}, runner.ErrUnsupported)
	}

	// The processor limit is process-wide, and would slow down the shell's later commands.
	if !a.Shell.InShell {
		subprocess.UseOneProcessor()
	}

	job, err := commandUnderLocks(a, cmd, argv, paths...)
	if err != nil {
		return f.exitError(a, cmd, paths[0], holding.Result{}, err)
	}

	f.Paths = paths
	f.Try = f.Try || wait.IsNonBlocking()
	f.Verbose = f.Verbose && !a.IO.Quiet
	if cmd.Flags().Changed("grace") {
		f.Grace = job.Grace
	}

	// An interrupted job is not recorded as done, even if it exits with code 0.
	var notRecorded error
	if f.Terms.Once || f.Terms.OncePer > 0 {
		job.Interrupted = func(s syscall.Signal) {
			notRecorded = subprocess.Signalled{Signal: s}
			a.Shell.Signals().OnJobInterrupted(s)
		}
	}

	res, err := hold(cmd.Context(), f.newClient(cmd.Context(), a), job)
	return cmp.Or(f.exitError(a, cmd, paths[0], res, err), notRecorded)
}

func (f *lockFlags) newClient(ctx context.Context, a *cli.App) holding.Client {
	sessions := a.Sessions.Keep(ctx, f.isService)
	c := holding.Client{
		Sessions:      sessions,
		AskedTimeout:  a.Sessions.Resolved.SessionTimeout,
		Notice:        a.IO.Notice,
		OnEvent:       a.Processes.NotifyStatus,
		SpeaksForUnit: a.Sessions.SpeaksForUnit(),
	}

	var warned sync.Map // a lasting condition is found again on every acquisition
	c.Warn = func(line string) {
		if _, repeated := warned.LoadOrStore(line, true); !repeated {
			a.IO.Warn(line)
		}
	}

	if !a.IO.Quiet {
		c.Stderr = a.IO.Err
		c.Interactive = a.IO.CanPrompt
	}
	return c
}

// exitError converts the outcome of a request into the command's error and exit code.
func (f *lockFlags) exitError(a *cli.App, cmd *cobra.Command, path string, res holding.Result, err error) error {
	if errors.Is(err, recipes.ErrDone) {
		a.IO.Notice(path + ": " + err.Error())
		if f.skipCode.code != nil {
			return cli.Exit(*f.skipCode.code)
		}
		return nil
	}

	conflict := res.IsConflict(err)
	err = a.Processes.ChildResult(cmd.Context(), cmd, path, res.Outcome, err)
	if conflict && f.conflictCode.code != nil {
		p := a.Reporter.Explain(err)
		p.Code = *f.conflictCode.code
		a.Reporter.ShowProblem(p)
		return cli.Reported(p.Code)
	}
	return err
}

// exitCodeFlag is a flag value that holds an exit code. code is nil if the flag is not set.
type exitCodeFlag struct{ code *int }

// Set parses s.
func (e *exitCodeFlag) Set(s string) error {
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 || n > 255 {
		return errors.New("must be an exit code from 0 to 255")
	}
	e.code = &n
	return nil
}

// String returns the exit code, or "" if it is not set.
func (e *exitCodeFlag) String() string {
	if e.code == nil {
		return ""
	}
	return strconv.Itoa(*e.code)
}

// Type returns the type name shown in help.
func (*exitCodeFlag) Type() string { return "status" }

// commandUnderLocks returns the command to run under the locks at paths. It fails if this process already
// runs under one of them, because that would deadlock.
func commandUnderLocks(a *cli.App, cmd *cobra.Command, argv []string, paths ...string) (runner.Command, error) {
	t, err := a.Sessions.Target(cmd.Context())
	if err != nil {
		return runner.Command{}, err
	}

	inherited := a.Shell.Getenv(envLocks)
	held := strings.Split(inherited, "\n")
	for _, path := range paths {
		entry := t.String() + " " + path
		wouldDeadlock := slices.Contains(held, entry)
		if wouldDeadlock {
			if wouldDeadlock, err = inheritedLockIsHeld(cmd.Context(), a, t.String(), path); err != nil {
				return runner.Command{}, err
			}
		}
		if wouldDeadlock {
			return runner.Command{}, &cli.Failure{
				Op:   cli.CommandName(cmd),
				Path: path,
				Err: &cli.UsageError{
					Reason: "a parent zooctl command or script is already using this path and will not release it before this command exits, so waiting could deadlock",
					Hint:   "remove the nested request, move it outside the command that holds the path, or use another path",
				},
			}
		}
		inherited += "\n" + entry
	}

	run := a.Processes.ChildCommand(t, argv)
	run.Env = append(run.Env, envLocks+"="+strings.TrimPrefix(inherited, "\n"))
	return run, nil
}

// inheritedLockIsHeld reports whether an ancestor process still holds the lock at path. It asks the servers,
// because a daemon that was started under a lock keeps the lock's environment variables after the lock is
// released.
func inheritedLockIsHeld(ctx context.Context, a *cli.App, servers, path string) (bool, error) {
	for _, l := range lockenv.Parse(a.Shell.Getenv(lockenv.LocksVariable) + "\n\n" + a.Shell.Getenv(lockenv.BarrierVariable)) {
		if (l.Servers == servers || l.Servers == "") && strings.HasPrefix(l.Node, strings.TrimSuffix(path, "/")+"/") {
			if exists, err := a.Sessions.LockHeld(ctx, l.Node); exists || err != nil {
				return exists, err
			}
		}
	}
	return false, nil
}
