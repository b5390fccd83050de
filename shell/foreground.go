package shell

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// foreground routes an interactive shell's signals to the foreground activity: the running command, or the
// wait for input. Background jobs never receive them.
type foreground struct {
	childHasSignals func() bool // reports whether a child process is handling signals; may be nil

	mu     sync.Mutex
	cancel context.CancelFunc // cancels the foreground activity; nil if there is none
	status int                // if nonzero, the shell must exit with this code
}

// enter starts a foreground activity. Signals cancel the returned context until leave is called.
func (f *foreground) enter(parent context.Context) (ctx context.Context, leave func()) {
	ctx, cancel := context.WithCancel(parent)

	f.mu.Lock()
	defer f.mu.Unlock()
	f.cancel = cancel
	if f.status != 0 { // a termination signal has already arrived
		cancel()
	}

	return ctx, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.cancel = nil
		cancel()
	}
}

// deliver handles a signal. It returns false if nothing is in the foreground.
func (f *foreground) deliver(sig syscall.Signal) bool {
	f.mu.Lock()
	if sig == syscall.SIGTERM || sig == syscall.SIGHUP {
		f.status = 128 + int(sig)
	}
	cancel := f.cancel
	f.mu.Unlock()

	switch {
	case cancel == nil:
		return false
	case f.childHasSignals != nil && f.childHasSignals():
	case sig == syscall.SIGINT, sig == syscall.SIGTERM, sig == syscall.SIGHUP:
		cancel()
	case isStopSignal(sig):
		Stop()
	}
	return true
}

// exitStatus returns the shell's exit code after a termination signal, or 0 if there was none.
func (f *foreground) exitStatus() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.status
}

// listenForSignals calls handle for each signal until stop is called. Cancellation of ctx is delivered as SIGTERM.
func (s *Shell) listenForSignals(ctx context.Context, handle func(syscall.Signal)) (stop func()) {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, append(terminalSignals(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)...)
	restore := func() {}
	if s.SuspendSignals != nil {
		restore = s.SuspendSignals()
	}

	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			select {
			case sig := <-signals:
				number, _ := sig.(syscall.Signal) // always succeeds
				handle(number)
			case <-ctx.Done():
				handle(syscall.SIGTERM)
				<-done
				return
			case <-done:
				return
			}
		}
	})

	return func() {
		restore()
		signal.Stop(signals)
		close(done)
		wg.Wait()
	}
}
