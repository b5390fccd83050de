package shell

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/zooctl/zooctl/internal/callback"
)

// foreground passes the signals of an interactive shell to what has the terminal: the line that runs, or the
// wait for the next one. Lines in the background never get them.
type foreground struct {
	childHasSignals func() bool // may be nil

	mu     sync.Mutex
	cancel context.CancelFunc // of what is in the foreground, or nil
	status int                // if not 0, the shell ends with this status
}

// enter returns a context that signals end, until leave is called.
func (f *foreground) enter(parent context.Context) (ctx context.Context, leave func()) {
	ctx, cancel := context.WithCancel(parent)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cancel = cancel
	if f.status != 0 { // a signal came before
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

// exitStatus returns the status with which a signal ends the shell, or 0.
func (f *foreground) exitStatus() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.status
}

// listen calls handle for each signal, and with SIGTERM when ctx ends, until the returned function is called.
func (s *Shell) listen(ctx context.Context, handle func(syscall.Signal)) (stop func()) {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, append(terminalSignals(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)...)
	restore := func() {}
	if suspend := callback.Or(s.SuspendSignals, s.Muffle); suspend != nil {
		restore = suspend()
	}
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			select {
			case sig := <-signals:
				number, _ := sig.(syscall.Signal) // they all are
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
