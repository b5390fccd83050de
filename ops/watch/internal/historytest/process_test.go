package historytest

import (
	"context"
	"errors"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// errCrashed is the error of a follower that imitates a crash.
var errCrashed = errors.New("the process has crashed")

// process is one run of a follower, from its start to its exit.
type process struct {
	run       *run
	config    ops.Config
	cancel    context.CancelFunc
	startedAt int // index of the model's state

	isReady         bool // the follower has finished its first read
	isStopping      bool
	hasExited       bool
	hasSucceeded    bool
	wasDisconnected bool

	mu           sync.Mutex
	observations []func()
}

// observe makes the test's goroutine call f before the tree changes again. A follower's own goroutine must not touch
// the model, or anything else that its rules use.
func (p *process) observe(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observations = append(p.observations, f)
	p.run.network.wake()
}

// ready records that the follower has started. From then on, it must survive a lost connection.
func (p *process) ready() { p.observe(func() { p.isReady = true }) }

// onMessage checks a message for the user.
func (p *process) onMessage(line string) {
	p.observe(func() {
		p.run.tracef("message: %s", line)
		if strings.Contains(line, "lost their data") && !p.run.hasLostData() {
			p.run.failf("only a data loss is reported as one", "%s", line)
		}
	})
}

// open opens a Watcher that debounces as the history says, and hides placeholders as the commands do.
func (p *process) open(ctx context.Context, opts watch.Options) (*watch.Watcher, error) {
	opts.HidePlaceholders = true
	opts.OnMessage = p.onMessage
	switch p.run.history.debounce {
	case "pause":
		opts.Pause = debounceTime
	case "settle":
		opts.Settle = debounceTime
	}

	w, err := watch.Open(ctx, watch.Dialer(p.config), opts)
	if err == nil {
		p.ready()
	}
	return w, err
}

// states returns the states that the servers have had since the process started.
func (p *process) states() []state { return p.run.states[p.startedAt:] }

// hasSeen reports whether any of these states satisfies f.
func (p *process) hasSeen(f func(tree) bool) bool {
	return slices.ContainsFunc(p.states(), func(s state) bool { return f(s.tree) })
}

// exited checks that the process had a reason to fail.
func (p *process) exited(err error) {
	p.hasExited = true
	p.run.tracef("exit: %v", err)

	isConnectionError := ops.Transient(err) || errors.Is(err, ops.ErrNoServer) || errors.Is(err, ops.ErrSessionExpired)
	switch {
	case p.isStopping, errors.Is(err, errCrashed):
	case err == nil:
		p.hasSucceeded = true
	case errors.Is(err, ops.ErrNoAuth) && p.hasSeen(tree.hasHidden):
	case isConnectionError && p.wasDisconnected && !p.isReady:
	default:
		p.run.failf("a follower fails only for a reason", "%v", err)
	}
}

func (r *run) isRunning() bool { return r.process != nil && !r.process.hasExited }

// start starts a process, and returns when it waits for its first reply.
func (r *run) start() {
	ctx, cancel := context.WithCancel(r.t.Context())
	p := &process{run: r, cancel: cancel, startedAt: r.now(), wasDisconnected: r.network.isDown.Load()}
	p.config = ops.Config{
		Servers:        []string{r.network.addr},
		Chroot:         r.chroot(),
		ConnectTimeout: time.Second,
		SessionTimeout: testwait.SessionTimeout,
		Trace:          r.trace,
	}
	r.process = p

	go func() {
		var err error
		defer func() { p.observe(func() { p.exited(err) }) }()
		defer p.reportPanic()
		err = r.follower.follow(ctx, p)
	}()
	synctest.Wait()
}

// reportPanic turns a panic into a failure, whose history can be shrunk.
func (p *process) reportPanic() {
	if value := recover(); value != nil {
		stack := debug.Stack()
		p.observe(func() { p.run.failf("a follower does not panic", "%v\n%s", value, stack) })
	}
}

// stop interrupts the process wherever it is, and serves it until it has exited.
func (r *run) stop() {
	r.applyObservations()
	if !r.isRunning() {
		return
	}

	r.process.isStopping = true
	r.process.cancel()
	synctest.Wait()

	for r.applyObservations(); r.isRunning(); r.applyObservations() {
		if !r.network.serveNext() && !r.network.awaitActivity(time.Minute) {
			r.t.Fatalf("the follower does not exit when its context is canceled: %v", r.history)
		}
	}
	r.isReading = false
}

// applyObservations calls the functions that the process has passed to observe.
func (r *run) applyObservations() {
	p := r.process
	if p == nil {
		return
	}

	p.mu.Lock()
	observations := p.observations
	p.observations = nil
	p.mu.Unlock()

	for _, f := range observations {
		f()
	}
}
