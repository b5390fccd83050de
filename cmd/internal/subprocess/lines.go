package subprocess

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"syscall"
)

// Line is a background task: a command line that runs in the background of zooctl's interactive shell.
type Line struct {
	Number int    `json:"number"`
	Line   string `json:"line"`

	cancel context.CancelCauseFunc
	done   chan struct{} // closed when the task has finished
}

// Lines tracks the background tasks of one shell. They do not outlive the shell.
type Lines struct {
	mu         sync.Mutex
	lastNumber int
	tasks      []*Line
}

// Start calls run in the background, and logs its start and its exit code. Cancelling ctx does not stop the
// task.
func (l *Lines) Start(ctx context.Context, text string, log io.Writer, run func(context.Context) int) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	l.mu.Lock()
	l.lastNumber++
	line := &Line{Number: l.lastNumber, Line: text, cancel: cancel, done: make(chan struct{})}
	l.tasks = append(l.tasks, line)
	l.mu.Unlock()
	fmt.Fprintf(log, "[%d] %s\n", line.Number, text)
	go func() { // runs until the task finishes or End cancels it
		defer close(line.done)
		defer cancel(nil)
		status := run(ctx)
		l.mu.Lock()
		l.tasks = slices.DeleteFunc(l.tasks, func(other *Line) bool { return other == line })
		l.mu.Unlock()
		fmt.Fprintf(log, "[%d] ended with %d: %s\n", line.Number, status, text)
	}()
}

// List returns the running tasks in start order.
func (l *Lines) List() []*Line {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.tasks)
}

// End cancels the given tasks and waits for them.
func (l *Lines) End(all []*Line) {
	for _, line := range all {
		line.cancel(Signalled{syscall.SIGTERM})
	}
	for _, line := range all {
		<-line.done
	}
}
