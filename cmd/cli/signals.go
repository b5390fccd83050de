package cli

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// signalled is the cause of a context that a signal has ended.
type signalled struct{ syscall.Signal }

func (s signalled) Error() string { return "ended by signal: " + s.Signal.String() }

// duplicateSignalWindow is the time in which a second signal counts as the first: timeout(1) sends a signal to the
// program and then to its process group, so that the program gets it twice.
const duplicateSignalWindow = 100 * time.Millisecond

// endSignals are the signals by which a user asks this program to end, without those that it
// was started to ignore, as by nohup.
func endSignals() []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGQUIT} {
		if !signal.Ignored(s) {
			signals = append(signals, s)
		}
	}
	return signals
}

// Listen returns a context that ends at the first of the endSignals. A second signal ends the program at once,
// unless it is a duplicate of the first. While Muted is above 0, a child or the line editor handles signals.
// SIGPIPE is ignored: the write fails instead. stop waits for the listening goroutine.
func (s *ShellState) Listen(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	received := make(chan os.Signal, 4)
	signal.Notify(received, append(endSignals(), syscall.SIGPIPE)...)
	var first time.Time
	hear := func(sig os.Signal) {
		number, _ := sig.(syscall.Signal)
		switch {
		case sig == syscall.SIGPIPE, sig == syscall.SIGHUP && s.isReload():
		case s.Muted.Load() > 0:
			s.LastSignal.Store(int32(number))
		case first.IsZero():
			first = time.Now()
			cancel(signalled{number})
		case time.Since(first) > duplicateSignalWindow:
			if sig == syscall.SIGQUIT {
				sig = syscall.SIGTERM // Go's own way to end by SIGQUIT prints all goroutines
			}
			signal.Reset(sig)
			if self, err := os.FindProcess(os.Getpid()); err != nil || self.Signal(sig) != nil {
				_ = self.Kill() // where there are no signals
			}
		}
	}
	done := make(chan struct{})
	s.muteRequests, s.listenerDone = make(chan chan struct{}), done
	go func() { // ends when stop closes received
		defer close(done)
		for {
			select {
			case sig, ok := <-received:
				if !ok {
					return
				}
				hear(sig)
			case deaf := <-s.muteRequests:
				for n := len(received); n > 0; n-- { // these came before
					hear(<-received)
				}
				s.Muted.Add(1)
				close(deaf)
			}
		}
	}()
	return ctx, func() {
		signal.Stop(received)
		close(received)
		<-done
		cancel(nil)
	}
}

// OutlastReloads keeps SIGHUP from ending the line until restore is called. A running child still gets the
// signal. The hangup of the terminal ends the line, because nothing may outlive its owner.
func (a *App) OutlastReloads() (restore func()) {
	a.Shell.hadTerminal.Store(hasTerminal())
	a.Shell.reloads.Add(1)
	return func() { a.Shell.reloads.Add(-1) }
}

func (s *ShellState) isReload() bool {
	return s.reloads.Load() > 0 && (!s.hadTerminal.Load() || hasTerminal())
}

// hasTerminal reports whether this process has a controlling terminal that is not hung up.
func hasTerminal() bool {
	tty, err := os.Open("/dev/tty")
	if err == nil {
		_ = tty.Close()
	}
	return err == nil
}

// Mute leaves signals to the line editor or to the child of a command until the function that it returns is called. A signal that came before
// still counts: a command that is told to end at the moment when it gets a lock must not
// start anything under it.
func (a *App) Mute() (restore func()) {
	if a.Shell.inJob {
		return func() {}
	}
	deaf := make(chan struct{})
	select {
	case a.Shell.muteRequests <- deaf:
		<-deaf
	case <-a.Shell.listenerDone:
		a.Shell.Muted.Add(1) // the listener has ended
	}
	return func() { a.Shell.Muted.Add(-1) }
}

// ended returns the number of the signal that caused err. An interrupt in a shell cancels the line's context
// without a cause.
func ended(ctx context.Context, err error) (int, bool) {
	for _, e := range []error{context.Cause(ctx), err} {
		if s, ok := errors.AsType[signalled](e); ok {
			return int(s.Signal), true
		}
	}
	if ctx.Err() != nil && errors.Is(context.Cause(ctx), context.Canceled) {
		return int(syscall.SIGINT), true
	}
	return 0, false
}

// TwoStepSignals handles signals for a graceful shutdown. The first signal ends begin, so that no new work
// starts; the second ends ctx. stop restores the normal handling.
func (a *App) TwoStepSignals(parent context.Context) (ctx, begin context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	begin, enough := context.WithCancel(ctx)
	received := make(chan os.Signal, 4)
	if !a.Shell.inJob {
		signal.Notify(received, endSignals()...)
	}
	restore := a.Mute()
	done := make(chan struct{})
	go func() { // ends when stop closes received
		defer close(done)
		var same <-chan time.Time // until it fires, a signal is a duplicate of the first
		for asked := false; ; {
			select {
			case sig, ok := <-received:
				number, _ := sig.(syscall.Signal)
				switch {
				case !ok:
					return
				case !asked:
					asked, same = true, time.After(duplicateSignalWindow)
					enough()
				case same == nil:
					cancel(signalled{number})
				}
			case <-same:
				same = nil
				a.Notice("the worker finishes the items in progress; another signal ends them")
			}
		}
	}()
	return ctx, begin, func() {
		restore()
		signal.Stop(received)
		close(received)
		<-done
		enough()
		cancel(nil)
	}
}
