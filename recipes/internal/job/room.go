package job

import (
	"container/list"
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/recipes/runner"
)

const raiseProcessLimit hints.Hint = "the limit of processes is reached, so this worker runs fewer commands at a time: raise 'ulimit -u' or TasksMax, or lower -j"

// growEvery is the interval at which a reduced concurrency limit is raised by one. Other programs may have
// used up the OS process limit only temporarily.
const growEvery = 2 * time.Second

// processLimiter adapts the number of concurrent commands to the OS process limit. The whole program shares
// one instance.
type room struct {
	mu      sync.Mutex
	running int
	limited bool      // a command has failed to start with EAGAIN
	most    int       // the concurrency limit, if limited is set
	waiting list.List // holds chan struct{} values, each closed when its command may start
	growing bool      // a timer is pending that will raise limit
	explain sync.Once
}

var processes room

// runThrottled runs the attempt's command with its timeout. If the command processes an item and hits the OS
// process limit, it waits and starts again. The wait counts neither as an attempt nor towards the timeout.
func (t Try) runWithRoom(ctx context.Context, cmd runner.Command) (runner.Outcome, error) {
	once := func() (runner.Outcome, error) {
		limited, cancel := await.Within(ctx, t.Limit, errLimit)
		defer cancel()
		return runner.Run(limited, cmd, t.Lease)
	}
	if t.Item == nil {
		return once()
	}
	var lost <-chan struct{}
	if t.Lease != nil {
		lost = t.Lease.Lost()
	}
	for refused := false; ; refused = true {
		processes.enter(ctx, lost, refused)
		out, err := once()
		full := errors.Is(err, syscall.EAGAIN)
		if processes.leave(full); !full {
			return out, err
		}
		processes.explain.Do(func() { explainLimit(cmd) })
	}
}

func explainLimit(cmd runner.Command) {
	say := cmd.OnWarning
	if say == nil {
		say = cmd.OnMessage
	}
	if say != nil {
		say(raiseProcessLimit.With())
	}
}

// acquire blocks until a command may start, and counts it as running. It also returns, still counting the
// command, if ctx is done or the lease is lost. If refused is set, the command has already hit the limit and
// goes to the front of the queue.
func (r *room) enter(ctx context.Context, lost <-chan struct{}, refused bool) {
	turn := make(chan struct{})
	r.mu.Lock()
	place := r.waiting.PushBack(turn)
	if refused {
		r.waiting.MoveToFront(place)
	}
	r.admit()
	r.mu.Unlock()
	select {
	case <-turn:
		return
	case <-ctx.Done():
	case <-lost:
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	select {
	case <-turn:
	default:
		r.waiting.Remove(place)
		r.running++
	}
}

// release stops counting a command. If full is set, the command hit the OS process limit, and the concurrency
// limit drops to the number of commands still running.
func (r *room) leave(full bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running--; full {
		r.limited, r.most = true, r.running
	}
	r.admit()
}

func (r *room) admit() {
	for r.waiting.Len() > 0 && (!r.limited || r.running < r.most) {
		turn, _ := r.waiting.Remove(r.waiting.Front()).(chan struct{})
		close(turn)
		r.running++
	}
	if r.waiting.Len() > 0 && !r.growing {
		r.growing = true
		time.AfterFunc(growEvery, r.grow)
	}
}

func (r *room) grow() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.growing = false
	r.most++
	r.admit()
}
