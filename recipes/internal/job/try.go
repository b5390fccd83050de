// Package job runs one try of a command for a queue, a pool or a shard: it sets the environment, and
// turns the end of the command into a verdict. It also has the output of tries, the pauses between them,
// and the watch of an idle worker.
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

	"github.com/zooctl/zooctl/internal/sys/pipe"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The variables with Try.Number and Try.Slot.
const (
	EnvTry  = "ZOOCTL_TRY"
	EnvSlot = "ZOOCTL_SLOT"
)

// Try is one run of a command.
type Try struct {
	Command runner.Command
	Lease   runner.Lease  // the command never runs past it
	Limit   time.Duration // for the time of the command; 0 is none

	Item        *runner.Item // the input, if there is one
	Placeholder string       // stands for the item in the arguments, unless it is ""
	NoStdin     bool         // the item is not on stdin

	Output *Output // if set, it prints what would go to Stdout and Stderr of the command
	Label  []byte  // names the try there

	// Result, if set, gets stdout, which is then not printed. Messages, if set, gets a copy of stderr.
	Result, Messages io.Writer

	Slot       int      // which of the worker's commands it is, from 1; 0 if they have no numbers
	Number     int      // 1 for the first run; 0 if runs are not counted
	Lock       Lock     // zero if the try has no fencing number
	FenceNodes []string // a write with --fenced succeeds only while these znodes exist
	Env        []string // the variables of the recipe, NAME=VALUE
}

// Lock is what a command learns of the znode that gives it the work, in the variables of a lock.
type Lock struct {
	Path, Node string
	Fence      int64
}

// Result is the end of a try.
type Result struct {
	Verdict Verdict
	Code    int    // the exit code; that of a shell if the command has none
	Why     string // the reason in a few words; "" for Done
	Ran     bool   // the command has ended by itself
	Err     error  // for WorkerFault
	NoStart bool   // for LeaseLost: the command was not started
}

var (
	errLimit    = errors.New("the command took too long")
	errNoReader = fmt.Errorf("the reader of this worker's output has gone: %w", syscall.EPIPE)
)

// TimedOut returns the result of a try that was ended at its time limit.
func TimedOut(limit time.Duration) Result {
	return Result{Verdict: Failed, Code: codeTimeout, Why: fmt.Sprintf("the command took longer than %v", limit)}
}

// Run runs the command. When ctx ends, it ends the command.
func (t Try) Run(ctx context.Context) Result {
	cmd := t.Command
	if t.Item != nil {
		var err error
		if cmd, err = cmd.WithItem(*t.Item, t.Placeholder); err != nil {
			return Result{Verdict: Bad, Code: CodeBad, Why: err.Error()}
		}
	}
	cmd.Env = t.environment(cmd.Env)
	if t.NoStdin {
		cmd.Stdin = nil
	}
	if t.Output == nil {
		return t.execute(ctx, cmd)
	}
	printing, stop := context.WithCancelCause(ctx) // the command gets no SIGPIPE that would end it
	defer stop(nil)
	p := t.Output.newPrinter(ctx, t.Label, stop)
	cmd.Stdout, cmd.Stderr = &p.stdout, &p.stderr
	r := t.execute(printing, cmd)
	switch err := p.finish(); {
	case err == nil, r.Verdict == LeaseLost:
		return r
	case ctx.Err() != nil:
		return Result{Verdict: Cancelled, Code: max(r.Code, 1), Why: err.Error()}
	default:
		err = fmt.Errorf("the output of the command cannot be printed: %w", err)
		return Result{Verdict: WorkerFault, Code: max(r.Code, 1), Why: err.Error(), Err: err}
	}
}

// execute runs cmd, which is t.Command with its item and its environment.
func (t Try) execute(ctx context.Context, cmd runner.Command) Result {
	if t.Result != nil {
		cmd.Stdout = t.Result
	}
	if t.Messages != nil && cmd.Stderr != nil {
		cmd.Stderr = io.MultiWriter(cmd.Stderr, t.Messages)
	} else if t.Messages != nil {
		cmd.Stderr = t.Messages
	}
	out, err := t.runWithRoom(ctx, cmd)
	switch {
	case out.Lost, errors.Is(err, runner.ErrNoLease):
		return Result{Verdict: LeaseLost, Code: max(out.Code, 1), Why: "the session was lost while the command ran", NoStart: errors.Is(err, runner.ErrNoLease)}
	case errors.Is(err, errLimit):
		return TimedOut(t.Limit)
	case err != nil && ctx.Err() != nil:
		return Result{Verdict: Cancelled, Code: max(out.Code, 1), Why: err.Error()}
	case errors.Is(err, syscall.E2BIG) && t.Item != nil: // it would stop one worker after the other
		return Result{Verdict: Failed, Code: codeCannotRun, Why: err.Error()}
	case errors.Is(err, runner.ErrNotFound):
		return Result{Verdict: WorkerFault, Code: codeNotFound, Why: err.Error(), Err: err}
	case err != nil:
		return Result{Verdict: WorkerFault, Code: codeCannotRun, Why: err.Error(), Err: err}
	case out.Code == 0:
		return Result{Verdict: Done, Ran: true}
	case VerdictOf(out.Code) == Failed && (pipe.ReaderIsGone(cmd.Stdout) || pipe.ReaderIsGone(t.Command.Stderr)):
		return Result{Verdict: WorkerFault, Code: out.Code, Why: errNoReader.Error(), Err: errNoReader}
	case out.Signal != 0:
		return Result{Verdict: Failed, Ran: true, Code: out.Code, Why: "the command was ended by signal: " + out.Signal.String()}
	}
	return Result{Verdict: VerdictOf(out.Code), Ran: true, Code: out.Code, Why: fmt.Sprintf("exit code %d", out.Code)}
}

// environment returns env with the variables of the try. Tries run at the same time, so env is not changed.
func (t Try) environment(env []string) []string {
	if env == nil {
		env = os.Environ()
	}
	if len(t.FenceNodes) > 0 {
		env = lockenv.Add(env, t.FenceNodes...)
	}
	env = slices.Concat(env, t.Env)
	if t.Number > 0 {
		env = append(env, EnvTry+"="+strconv.Itoa(t.Number))
	}
	if t.Slot > 0 {
		env = append(env, EnvSlot+"="+strconv.Itoa(t.Slot))
	}
	if t.Lock.Path != "" {
		env = append(env, recipes.EnvLockPath+"="+t.Lock.Path)
	}
	if t.Lock.Node != "" {
		env = append(env, recipes.EnvLockNode+"="+t.Lock.Node, recipes.EnvFence+"="+strconv.FormatInt(t.Lock.Fence, 10))
	}
	return env
}
