package holding

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/hold"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Term selects when a script that has lost its lock receives SIGTERM.
type Term int

// The settings of --term. Except with TermNever, the script's steps receive SIGTERM after the grace period.
const (
	TermAfterGrace Term = iota
	TermAtOnce
	TermNever
)

// stepPollInterval is how often the process table is searched while zooctl waits for a script's steps.
const stepPollInterval = 50 * time.Millisecond

// errScriptExited distinguishes the end of a script from 'lock release'.
var errScriptExited = errors.New("the script has exited")

// Script is a process for which 'lock hold' keeps a lock.
type Script struct {
	PID   int
	Grace time.Duration // the duration of its longest step
	Term  Term
}

// Keep holds a lock until the script releases it, or until the script and its steps have exited. ctx must be canceled
// when the script exits. onReady is as for [hold.Keep]. If the lock is lost, Keep stops the script.
func (s Script) Keep(ctx context.Context, held *recipes.Held, onReady func(file string) error) error {
	var outlasting sync.WaitGroup
	defer outlasting.Wait()

	// The lock outlasts ctx, because steps may still be running when the script exits.
	keeping, release := context.WithCancelCause(context.WithoutCancel(ctx))
	defer release(nil)

	var steps runner.Steps
	return hold.Keep(keeping, held, func(file string) error {
		steps = runner.TrackSteps(s.PID, func(env []string) bool { return namesLockFile(env, file) })
		outlasting.Go(func() { // exits when keeping is done, or makes it so
			select {
			case <-keeping.Done():
			case <-ctx.Done():
				pollWhile(keeping, s.Grace, steps.OutliveScript)
				release(errScriptExited)
			}
		})
		return onReady(file)
	}, func(kept context.Context) {
		// What a finished script has left running may be a server, which a later loss must not terminate.
		if s.Term != TermNever && ctx.Err() == nil {
			s.stop(ctx, kept, held, steps)
		}
	})
}

// stop terminates a script that has lost its lock, unless the script exits or releases the lock in time. running is
// done when the script has exited, and kept when the lock is no longer needed.
func (s Script) stop(running, kept context.Context, held *recipes.Held, steps runner.Steps) {
	isRunning := func() bool { return running.Err() == nil }
	isReleased := func() bool { return kept.Err() != nil && !errors.Is(context.Cause(kept), errScriptExited) }
	terminateScript := sync.OnceFunc(func() {
		if p, err := os.FindProcess(s.PID); err == nil && isRunning() {
			_ = p.Signal(syscall.SIGTERM) // the script may have exited
		}
	})

	if s.Term == TermAtOnce {
		steps.Running() // note the steps while the script is still their parent
		terminateScript()
	}

	// A script that checks its lock can finish its step and exit.
	pollWhile(kept, min(s.Grace, time.Until(held.Deadline())), func() bool { return steps.Running() || isRunning() })

	// PID 1 would survive the signal, and continue after a half-finished step.
	if isReleased() || IsInitWithoutTermHandler(s.PID) {
		return
	}
	steps.Terminate(terminateScript)

	// The lock's znode may still exist, and keeps the next holder out until this function returns. Meanwhile, terminate
	// what the script has started since the search, but only after its traps have run.
	pollWhile(kept, s.Grace, isRunning)
	if !isReleased() && !isRunning() {
		steps.Terminate(func() {})
		pollWhile(kept, s.Grace, steps.Running)
	}
}

// pollWhile waits until condition is false, limit has passed, or ctx is done.
func pollWhile(ctx context.Context, limit time.Duration, condition func() bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for condition() && await.Sleep(ctx, stepPollInterval) {
	}
}

// namesLockFile reports whether an environment lists file among the lock files of a script.
func namesLockFile(env []string, file string) bool {
	return slices.ContainsFunc(env, func(entry string) bool {
		files, ok := strings.CutPrefix(entry, hold.EnvHold+"=")
		return ok && slices.Contains(strings.Split(files, ":"), file)
	})
}
