// Package job runs a single attempt of a command for a queue, pool or shard worker. It sets up the
// environment and maps the command's exit status to a [Verdict]. It also provides output multiplexing, retry
// backoff and the tracking of a worker's [Standing].
package job

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/sys/pipe"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Environment variables that carry Attempt.Number and Attempt.Slot.
const (
	EnvTry  = "ZOOCTL_TRY"
	EnvSlot = "ZOOCTL_SLOT"
)

// Attempt describes one run of a command.
type Attempt struct {
	Command runner.Command
	Lease   runner.Lease  // the command is stopped before this lease expires
	Limit   time.Duration // the command's timeout; 0 means none

	Item        *runner.Item // the queue item or task payload to process; nil if there is none
	Placeholder string       // if not empty, replaced by the item in the arguments
	NoStdin     bool         // do not pass the item on stdin
	KeepStdin   bool         // pass the item on stdin even if it replaces Placeholder

	Output *Output // if set, the command's stdout and stderr are printed through it
	Label  []byte  // the line prefix that Output uses for this attempt

	// Backlog, if set, takes over the output that is still not printed at Limit, so that Run can return.
	Backlog *Backlog

	// Result, if set, receives the command's stdout, which is then not printed. Messages, if set, receives a
	// copy of its stderr.
	Result, Messages io.Writer

	Slot       int      // the worker's slot number, starting at 1; 0 if slots are not used
	Number     int      // 1 for the first run; 0 if runs are not counted
	IsLast     bool     // the item is not retried if this attempt fails
	Lock       Lock     // zero if the attempt has no fencing token
	FenceNodes []string // the command's "zooctl --fenced" writes succeed only while these znodes exist
	Env        []string // additional environment variables, as NAME=VALUE
}

// Lock describes the znode that proves the worker's ownership of a task or key. The command receives it in
// the same environment variables as a command that runs under a lock.
type Lock struct {
	Path, Node string
	Fence      int64
}

// Result is the outcome of an attempt.
type Result struct {
	Verdict Verdict
	Code    int    // the exit code, or a shell-style substitute if the command has none
	Why     string // the reason in a few words; "" for Done
	Ran     bool   // the command ran and exited without being stopped by the worker
	Err     error  // the cause, if Verdict is WorkerFault
	NoStart bool   // the lease was lost before the command started

	CutShort bool // Verdict is BadInput because of runner.Outcome.CutShort
}

var (
	errTimeout  = errors.New("the command took too long")
	errNoReader = fmt.Errorf("this worker's output pipe was closed: %w", syscall.EPIPE)
)

// TimedOut returns the result of an attempt that exceeded its timeout.
func TimedOut(limit time.Duration) Result {
	return Result{Verdict: Failed, Code: codeTimeout, Why: fmt.Sprintf("the command took longer than %v", limit)}
}

// SimulatedRun lets the recipe simulator replace [Attempt.Run], because a subprocess cannot run in simulated
// time. In production it is nil.
var SimulatedRun func(context.Context, Attempt) Result

// Run runs the command, and terminates it if ctx is done.
func (a Attempt) Run(ctx context.Context) Result {
	if SimulatedRun != nil {
		return SimulatedRun(ctx, a)
	}

	cmd := a.Command
	if a.Item != nil {
		var err error
		if cmd, err = cmd.WithItem(*a.Item, a.Placeholder); err != nil {
			return Result{Verdict: BadInput, Code: CodeBadInput, Why: err.Error()}
		}
	}
	cmd.Env = a.environment(cmd.Env)
	if a.NoStdin || (a.Placeholder != "" && !a.KeepStdin) {
		cmd.Stdin = nil
	}

	// The command gets no SIGPIPE, so a print error stops it through this context.
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)

	var r Result
	finish := func() error { return nil }
	printing, abandon := context.WithCancelCause(context.WithoutCancel(ctx)) // output in the Backlog outlives ctx
	defer context.AfterFunc(ctx, func() { abandon(context.Cause(ctx)) })()
	if a.Output != nil {
		p := a.Output.newPrinter(printing, a.Label, stop)
		cmd.Stdout = &p.stdout
		cmd.Stderr = &p.stderr
		finish = func() error { return p.finish(a.runsAgain(r)) }
	}
	if a.Limit > 0 && a.Backlog != nil {
		finish = a.limitPrinting(printing, &cmd, finish)
	}

	r = a.execute(running, cmd)
	switch err := finish(); {
	case err == nil, r.Verdict == LeaseLost:
		return r
	case ctx.Err() != nil:
		return Result{Verdict: Cancelled, Code: max(r.Code, 1), Why: err.Error()}
	default:
		err = printError(err)
		return Result{Verdict: WorkerFault, Code: max(r.Code, 1), Why: err.Error(), Err: err}
	}
}

// runsAgain reports whether the item returns to the queue after an attempt with result r.
func (a Attempt) runsAgain(r Result) bool {
	switch r.Verdict {
	case Done, BadInput:
		return false
	case Failed:
		return !a.IsLast
	case LeaseLost: // the attempt counts, so the next worker sets the item aside if it was the last
		return !a.IsLast || r.NoStart
	default:
		return true
	}
}

func printError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("the output of the command cannot be printed: %w", err)
}

// limitPrinting sends the output that this process copies for cmd through a writeQueue. It returns a version of
// finish that waits only until a.Limit, and then leaves the rest to a.Backlog.
func (a Attempt) limitPrinting(printing context.Context, cmd *runner.Command, finish func() error) func() error {
	q := &writeQueue{deadline: time.Now().Add(a.Limit)}
	switch {
	case a.Output != nil:
		cmd.Stdout = queuedWriter{q, cmd.Stdout}
	case a.Messages == nil || cmd.Stderr == nil:
		return finish // the command prints its output itself
	}
	cmd.Stderr = queuedWriter{q, cmd.Stderr}

	cmd.OnStart = func() func(bool, error) {
		q.deadline = time.Now().Add(a.Limit) // waiting for a process does not count
		if a.Command.OnStart == nil {
			return func(bool, error) {}
		}
		return a.Command.OnStart()
	}

	return func() error {
		var err error
		printed := q.enqueue(func() { err = finish() })
		if isClosedWithin(printed, max(time.Until(q.deadline), minPrintWait)) {
			return err
		}

		a.Backlog.add(func() error {
			if <-printed; printing.Err() != nil {
				return nil // the attempt was canceled, which must not stop the worker
			}
			return printError(err)
		})
		return nil
	}
}

// execute runs cmd and classifies its outcome. cmd is a.Command with the item and the environment already
// applied.
func (a Attempt) execute(ctx context.Context, cmd runner.Command) Result {
	if a.Result != nil {
		cmd.Stdout = a.Result
	}
	if a.Messages != nil && cmd.Stderr != nil {
		cmd.Stderr = io.MultiWriter(cmd.Stderr, a.Messages)
	} else if a.Messages != nil {
		cmd.Stderr = a.Messages
	}

	stop, began := stopDetectorOf(ctx), time.Now()
	stop.ensureSentinel()
	out, err := a.runThrottled(ctx, cmd)

	switch {
	case out.Lost, errors.Is(err, runner.ErrNoLease):
		return Result{Verdict: LeaseLost, Code: max(out.Code, 1), Why: "the session was lost while the command ran", NoStart: errors.Is(err, runner.ErrNoLease)}
	case errors.Is(err, errTimeout):
		return TimedOut(a.Limit)
	case err != nil && ctx.Err() != nil:
		return Result{Verdict: Cancelled, Code: max(out.Code, 1), Why: err.Error()}
	case errors.Is(err, probe.ErrUnhealthy):
		return Result{Verdict: Failed, Code: codeTimeout, Why: err.Error()}
	case errors.Is(err, syscall.E2BIG) && a.Item != nil:
		// The item is too large for exec. As a WorkerFault, it would stop every worker in turn.
		return Result{Verdict: Failed, Code: codeCannotRun, Why: err.Error()}
	case errors.Is(err, runner.ErrNotFound):
		return Result{Verdict: WorkerFault, Code: codeNotFound, Why: err.Error(), Err: err}
	case err != nil:
		return Result{Verdict: WorkerFault, Code: codeCannotRun, Why: err.Error(), Err: err}
	case out.Code != CodeRetryLater && stop.wasInterrupted(ctx, out, time.Since(began)):
		return Result{Verdict: Interrupted, Code: max(out.Code, 1), Why: "the command was stopped together with the worker"}
	case out.Code == 0:
		return Result{Verdict: Done, Ran: true}
	case out.CutShort:
		// A retry would repeat the work, and leave the same processes behind.
		return Result{Verdict: BadInput, Code: out.Code, CutShort: true, Why: "the command left processes behind that had to be terminated"}
	case VerdictOf(out.Code) == Failed && (pipe.ReaderIsGone(cmd.Stdout) || pipe.ReaderIsGone(a.Command.Stderr)):
		return Result{Verdict: WorkerFault, Code: out.Code, Why: errNoReader.Error(), Err: errNoReader}
	case out.Signal != 0:
		return Result{Verdict: Failed, Ran: true, Code: out.Code, Why: "the command was ended by signal: " + out.Signal.String()}
	}
	return Result{Verdict: VerdictOf(out.Code), Ran: true, Code: out.Code, Why: fmt.Sprintf("exit code %d", out.Code)}
}

// environment returns a copy of env with the attempt's variables added. env is shared between concurrent
// attempts and must not be modified.
func (a Attempt) environment(env []string) []string {
	if env == nil {
		env = os.Environ()
	}
	if len(a.FenceNodes) > 0 {
		env = lockenv.Add(env, a.FenceNodes...)
	}

	env = slices.Concat(env, a.Env)
	if a.Number > 0 {
		env = append(env, EnvTry+"="+strconv.Itoa(a.Number))
	}
	if a.Slot > 0 {
		env = append(env, EnvSlot+"="+strconv.Itoa(a.Slot))
	}
	if a.Lock.Path != "" {
		env = append(env, lockenv.PathVariable+"="+a.Lock.Path)
	}
	if a.Lock.Node != "" {
		env = append(env, lockenv.NodeVariable+"="+a.Lock.Node, lockenv.FenceVariable+"="+strconv.FormatInt(a.Lock.Fence, 10))
	}
	return env
}
