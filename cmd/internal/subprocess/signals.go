package subprocess

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Signalled is the cause of a context that was cancelled by a signal.
type Signalled struct{ syscall.Signal }

func (s Signalled) Error() string { return "ended by signal: " + s.Signal.String() }

// SignalOf returns the signal that caused err. Cancellation without a cause counts as SIGINT, because that is
// how zooctl's shell interrupts a command.
func SignalOf(ctx context.Context, err error) (syscall.Signal, bool) {
	for _, e := range []error{context.Cause(ctx), err} {
		if s, ok := errors.AsType[Signalled](e); ok {
			return s.Signal, true
		}
	}
	return syscall.SIGINT, ctx.Err() != nil && errors.Is(context.Cause(ctx), context.Canceled)
}

// terminationSignals returns the signals that ask this program to exit. It omits SIGHUP and SIGQUIT if they
// were ignored at startup, as under nohup.
func terminationSignals() []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGQUIT} {
		if !signal.Ignored(s) {
			signals = append(signals, s)
		}
	}
	return signals
}

// Signals handles this process's termination signals. Normally a signal cancels the current command, but
// handling can be suspended while a child process or the shell's line editor is responsible for signals.
// Background tasks in zooctl's shell use a nil *Signals and receive no signals.
type Signals struct {
	Suspended *atomic.Int32 // number of active Suspend calls
	Last      *atomic.Int32 // the last signal received while suspended

	suspendRequests chan chan struct{} // asks the listener to handle pending signals and then suspend
	stopped         chan struct{}      // closed when the goroutine started by Listen has exited
	reloadModeCount atomic.Int32       // number of active OutlastReloads calls
	received        atomic.Bool        // a termination signal has arrived
	// shellMustExit is set if SIGTERM or SIGHUP arrived while only the interactive shell had suspended handling.
	shellMustExit  atomic.Bool
	hadTerminal    atomic.Bool // there was a controlling terminal when OutlastReloads was called
	cancelled      atomic.Bool // a signal has cancelled the context of Listen
	receivedHangup atomic.Bool // SIGHUP has arrived, perhaps as a request to reload

	interruption atomic.Pointer[SignalExit] // the latest request to stop
}

// Listen returns a context that is cancelled by the first termination signal. A later signal kills the
// program at once. SIGPIPE is ignored, so the write fails instead. As a container's PID 1, the program also
// reaps orphans. stop waits for the listening goroutine.
func (s *Signals) Listen(parent context.Context) (ctx context.Context, stop func()) {
	if os.Getpid() == 1 {
		runner.ReapOrphans()
	}

	ctx, cancel := context.WithCancelCause(parent)
	received := make(chan os.Signal, 4)
	signal.Notify(received, append(terminationSignals(), syscall.SIGPIPE)...)

	var first time.Time
	handle := func(sig os.Signal) {
		number, _ := sig.(syscall.Signal)
		if sig == syscall.SIGHUP {
			s.receivedHangup.Store(true)
		}

		switch {
		case sig == syscall.SIGPIPE, sig == syscall.SIGHUP && s.isReload():
			return
		case s.Suspended.Load() > 0:
			if s.Suspended.Load() == 1 && (sig == syscall.SIGTERM || sig == syscall.SIGHUP) {
				s.shellMustExit.Store(true)
			}
			if sig != syscall.SIGHUP { // a job may just reload its configuration; see OnJobInterrupted
				s.RecordInterruption(SignalExit{Signal: number})
			}
			s.Last.Store(int32(number))
		case first.IsZero():
			first = time.Now()
			s.cancelled.Store(true)
			s.RecordInterruption(SignalExit{Signal: number})
			cancel(Signalled{number})
		case time.Since(first) > leasetime.DuplicateSignalWindow:
			ownprocess.Raise(number)
			KillSelf() // fallback for systems without signals
		}
		s.received.Store(true)
	}

	s.suspendRequests, s.stopped = make(chan chan struct{}), make(chan struct{})
	go func() { // exits when stop closes the received channel
		defer close(s.stopped)
		for {
			select {
			case sig, ok := <-received:
				if !ok {
					return
				}
				handle(sig)
			case suspended := <-s.suspendRequests:
				for range len(received) { // these arrived before the suspension
					handle(<-received)
				}
				s.Suspended.Add(1)
				close(suspended)
			}
		}
	}()

	return ctx, func() {
		signal.Stop(received)
		close(received)
		<-s.stopped
		cancel(nil)
	}
}

// AnyReceived reports whether a termination signal has arrived, even while handling was suspended.
func (s *Signals) AnyReceived() bool { return s.received.Load() }

// Interruption returns an [UnfinishedError] if a signal has asked this program to stop, and nil otherwise. Unlike
// the context of Listen, it includes the signals that were left to a job or a worker.
func (s *Signals) Interruption() error {
	if s == nil || s.interruption.Load() == nil {
		return nil
	}
	return UnfinishedError{SignalExit: *s.interruption.Load(), Postponed: !s.cancelled.Load()}
}

// RecordInterruption records e for [Signals.Interruption], unless e is the zero value.
func (s *Signals) RecordInterruption(e SignalExit) {
	if s != nil && e.Signal != 0 {
		s.interruption.Store(&e)
	}
}

// OnJobInterrupted is the Interrupted callback of a runner.Command. It ignores a SIGHUP that only the job
// has received.
func (s *Signals) OnJobInterrupted(sig syscall.Signal) {
	if s != nil && (sig != syscall.SIGHUP || s.receivedHangup.Load()) {
		s.RecordInterruption(SignalExit{Signal: sig})
	}
}

// Suspend leaves signals to the line editor or a child process until restore is called. Pending signals are
// handled first, so a command that is interrupted just as it acquires a lock does not start its job.
func (s *Signals) Suspend() (restore func()) {
	if s == nil {
		return func() {}
	}
	suspended := make(chan struct{})
	select {
	case s.suspendRequests <- suspended:
		<-suspended
	case <-s.stopped:
		s.Suspended.Add(1)
	}
	return func() { s.Suspended.Add(-1) }
}

// AreLeftToChild reports whether the interactive shell can leave a signal to the running child process. It
// cannot if the signal arrived just before the child started, because the child never received it.
func (s *Signals) AreLeftToChild() bool {
	// One suspension is the shell's own, so a second belongs to a child.
	return s != nil && s.Suspended.Load() > 1 && !s.shellMustExit.Load()
}

// OutlastReloads treats SIGHUP as a request to reload configuration until restore is called. The signal then
// does not cancel the command, but a running child still receives it. A SIGHUP caused by a real terminal
// hangup still cancels the command.
func (s *Signals) OutlastReloads() (restore func()) {
	if s == nil {
		return func() {}
	}
	s.hadTerminal.Store(ownprocess.HasTerminal())
	s.reloadModeCount.Add(1)
	return func() { s.reloadModeCount.Add(-1) }
}

func (s *Signals) isReload() bool {
	return s.reloadModeCount.Load() > 0 && (!s.hadTerminal.Load() || ownprocess.HasTerminal())
}

// TwoSteps implements a worker's two-step shutdown. The first signal cancels acceptCtx, so that no new work
// starts. A later signal cancels ctx, which aborts the work in progress. stop restores normal signal
// handling.
func (s *Signals) TwoSteps(parent context.Context, onMessage func(string)) (ctx, acceptCtx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	acceptCtx, stopNewWork := context.WithCancel(ctx)

	received := make(chan os.Signal, 4)
	if s != nil {
		signal.Notify(received, terminationSignals()...)
	}
	restore := s.Suspend()

	done := make(chan struct{})
	go func() { // exits when stop closes the received channel
		defer close(done)
		var duplicateWindow <-chan time.Time // until it fires, further signals count as duplicates of the first
		for draining := false; ; {
			select {
			case sig, ok := <-received:
				number, _ := sig.(syscall.Signal)
				switch {
				case !ok:
					return
				case !draining:
					draining, duplicateWindow = true, time.After(leasetime.DuplicateSignalWindow)
					s.RecordInterruption(SignalExit{Signal: number})
					stopNewWork()
				case duplicateWindow == nil:
					cancel(Signalled{number})
				}
			case <-duplicateWindow:
				duplicateWindow = nil
				onMessage("shutting down when the last of the running commands finishes; another signal ends them")
			}
		}
	}()

	return ctx, acceptCtx, func() {
		restore()
		signal.Stop(received)
		close(received)
		<-done
		stopNewWork()
		cancel(nil)
	}
}
