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

// growEvery is the time after which one more command than before tries to start. The limit may have been reached
// by other programs.
const growEvery = 2 * time.Second

// room is the number of commands that fit the system's limit of processes. The limit is one for the whole program.
type room struct {
	mu      sync.Mutex
	running int
	limited bool      // a command has not fitted
	most    int       // since then
	waiting list.List // of chan struct{}, closed when there is room
	growing bool      // a timer will raise most
	explain sync.Once
}

var processes room

// runWithRoom runs the command of a try within its time limit. A command for an item waits until the system has room for it,
// which costs the item neither a try nor time.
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

// enter counts a command when its turn has come, or when it will not start anyway. One that was refused comes first.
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

// leave ends the count of a command. full says that it has not fitted beside the others.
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
