package holding

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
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

// Script is a process for which 'lock hold' keeps a lock.
type Script struct {
	PID   int
	Grace time.Duration // the duration of its longest step
	Term  Term
}

// Keep holds a lock until the script releases it, or until the script and its steps have exited. ctx must be canceled
// when the script exits. onReady is as for [hold.Keep]. If the lock is lost, Keep stops the script.
func (s Script) Keep(ctx context.Context, held *recipes.Held, onReady func(file string) error) error {
	k := &scriptKeeper{Script: s, held: held, isRunning: func() bool { return ctx.Err() == nil }}

	// The lock outlasts ctx, because steps may still be running when the script exits.
	keeping, release := context.WithCancel(context.WithoutCancel(ctx))
	var outlasting sync.WaitGroup

	err := hold.Keep(keeping, held, func(file string) error {
		k.steps = runner.TrackSteps(s.PID, func(env []string) bool { return namesLockFile(env, file) })
		outlasting.Go(func() { // exits when keeping is done, or makes it so
			select {
			case <-keeping.Done():
			case <-ctx.Done():
				k.outlastSteps(keeping)
				release()
			}
		})
		return onReady(file)
	}, k.onLost)

	release()
	outlasting.Wait()
	k.terminateOrphans(context.WithoutCancel(ctx))
	return err
}

// scriptKeeper is the state of one call of [Script.Keep].
type scriptKeeper struct {
	Script
	held      *recipes.Held
	steps     runner.Steps
	isRunning func() bool // reports whether the script has not exited yet

	heldAtExit atomic.Bool // the servers have confirmed the lock after the script's exit
	graceEnd   time.Time   // when the steps are due for SIGTERM; zero unless they have lost the lock
}

// outlastSteps waits for the steps of a script that has exited, for at most the grace period.
func (k *scriptKeeper) outlastSteps(ctx context.Context) {
	if !k.steps.OutliveScript() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, k.Grace)
	defer cancel()

	// The script may have exited because a fenced write has revealed a loss that this process has not seen yet.
	err := k.held.Conn().Confirm(ctx, k.held.Nodes()...)
	if errors.Is(err, ops.ErrNoNode) {
		return
	}
	k.heldAtExit.Store(err == nil && k.held.Err() == nil)

	pollWhile(ctx, k.Grace, k.steps.Running)
}

// onLost terminates a script that has lost its lock, unless the script exits or releases the lock in time. kept is
// done when the lock is no longer needed.
func (k *scriptKeeper) onLost(kept context.Context) {
	// What a finished script has left running may be a server, which a later loss must not terminate.
	if k.Term == TermNever || k.heldAtExit.Load() {
		return
	}

	// What the script starts afterwards, perhaps under a new lock, is no step of this one.
	defer k.steps.Freeze()
	k.graceEnd = time.Now().Add(min(k.Grace, time.Until(k.held.Deadline())))

	terminateScript := sync.OnceFunc(func() {
		if p, err := os.FindProcess(k.PID); err == nil && k.isRunning() {
			_ = p.Signal(syscall.SIGTERM) // the script may have exited
		}
	})
	if k.Term == TermAtOnce && kept.Err() == nil {
		k.steps.Running() // note the steps while the script is still their parent
		terminateScript()
	}

	// A script that checks its lock can finish its step and exit.
	pollWhile(kept, time.Until(k.graceEnd), func() bool { return k.steps.Running() || k.isRunning() })

	// PID 1 would survive the signal, and continue after a half-finished step.
	if kept.Err() != nil || IsInitWithoutTermHandler(k.PID) {
		return
	}
	k.steps.Terminate(terminateScript)

	// The lock's znode may still exist, and keeps the next holder out during the cleanup. The script may be a shell that
	// ignores the signal, so the wait is limited to the lease's grace period, which is shorter than the session timeout.
	pollWhile(kept, k.held.Grace(), func() bool {
		if k.isRunning() {
			return true
		}
		k.steps.Terminate(func() {}) // the script's traps have run, so what it has started since the search can go too
		return k.steps.Running()
	})
}

// terminateOrphans terminates the steps that have outlived the script at the end of the grace period after a loss. That
// is necessary although the lock has been released, because a script's EXIT trap may have done that.
func (k *scriptKeeper) terminateOrphans(ctx context.Context) {
	if k.graceEnd.IsZero() {
		return
	}

	pollWhile(ctx, time.Until(k.graceEnd), k.steps.Running)
	if k.steps.OutliveScript() {
		k.steps.Terminate(func() {})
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
