package job

import (
	"context"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/sentinel"
	"github.com/zooctl/zooctl/recipes/runner"
)

// signalDeliveryWindow is the time allowed for a sender such as systemd to signal all processes of a unit.
const signalDeliveryWindow = 200 * time.Millisecond

// stopReactionTime is the time allowed for a worker to react to a signal that has already reached its command.
const stopReactionTime = time.Second

// stopDetector determines whether the signal that stops a worker also reached its commands, as happens when
// systemd stops a unit. Such an attempt counts neither as a failure nor as a success.
//
// The exit code is not enough to tell, because a command may catch the signal and exit with any code. The
// detector therefore runs a signal sentinel: an idle child process that such a signal terminates too. The
// methods of a nil detector do nothing.
type stopDetector struct {
	stopping <-chan struct{}

	mu        sync.Mutex
	sentinel  *sentinel.Sentinel
	signalled bool // a signal has terminated a sentinel
	closed    bool
}

type stopDetectorKey struct{}

// WithStopDetector returns a context that carries a stop detector, to be passed to [Attempt.Run]. stopping
// must be closed when the worker is asked to stop. If the same signal reaches an attempt's command, the
// verdict is [Interrupted]. The worker must call release after its last attempt.
func WithStopDetector(ctx context.Context, stopping <-chan struct{}) (_ context.Context, release func()) {
	if stopping == nil {
		return ctx, func() {}
	}
	d := &stopDetector{stopping: stopping}
	return context.WithValue(ctx, stopDetectorKey{}, d), d.close
}

func stopDetectorOf(ctx context.Context) *stopDetector {
	d, _ := ctx.Value(stopDetectorKey{}).(*stopDetector)
	return d
}

// ensureSentinel starts the sentinel unless it is running.
func (d *stopDetector) ensureSentinel() {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.sentinel == nil {
		d.replaceSentinel()
	}
}

// close stops the sentinel permanently. Later signals are detected only from a command's outcome.
func (d *stopDetector) close() {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	d.replaceSentinel()
}

// replaceSentinel stops the current sentinel and sets d.signalled if a signal had terminated it. Unless d is
// closed, a new sentinel is started first, so that no signal is missed.
func (d *stopDetector) replaceSentinel() {
	old := d.sentinel
	d.sentinel = nil
	if !d.closed {
		d.sentinel, _ = sentinel.Start(sentinel.Options{Group: sentinel.OwnSession, Env: os.Environ(), Answers: true})
		d.closed = d.sentinel == nil
	}
	d.signalled = old.Finish() != 0 || d.signalled
}

// wasInterrupted reports whether the worker's stop signal reached a command that exited after running for the
// given time. The sender may signal the worker, the sentinel and the command in any order.
//
// SIGKILL is never the stop signal. It usually means that the command ran out of memory, and systemd reacts by
// stopping the whole unit. If that attempt did not count, the item would be retried without limit.
func (d *stopDetector) wasInterrupted(ctx context.Context, out runner.Outcome, runTime time.Duration) bool {
	if d == nil || out.Code == 128+int(syscall.SIGKILL) {
		return false
	}
	stopSignals := []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT}
	if out.Caught != 0 || slices.Contains(stopSignals, syscall.Signal(out.Code-128)) {
		return d.stopsWithin(stopReactionTime)
	}

	// Waiting for 1/20 of the run time slows ordinary failures down by at most 5%. An ordinary success does not wait.
	var patience time.Duration
	if out.Code != 0 {
		patience = min(runTime/20, signalDeliveryWindow)
	}
	if d.stopsWithin(patience) {
		await.Sleep(ctx, signalDeliveryWindow)
	}

	// A command can exit before the worker has reacted to the signal, so the sentinel is asked in any case. It is kept
	// if it answers. That makes it older than all commands, so a sender that goes by age or PID signals it first.
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.signalled && d.sentinel != nil && !d.sentinel.IsUnsignalled() {
		d.replaceSentinel()
	}

	// If the worker does not stop too, the signal was not a stop signal.
	d.signalled = d.signalled && d.stopsWithin(stopReactionTime)
	return d.signalled
}

// stopsWithin waits up to limit for the worker to be asked to stop, and reports whether it was.
func (d *stopDetector) stopsWithin(limit time.Duration) bool {
	if isStopping := await.IsClosed(d.stopping); isStopping || limit <= 0 {
		return isStopping
	}

	select {
	case <-d.stopping:
		return true
	case <-time.After(limit):
		return false
	}
}
