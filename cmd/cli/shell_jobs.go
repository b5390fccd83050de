package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"syscall"

	"github.com/zooctl/zooctl/shell"
)

// Job is a line that runs in the background of a shell.
type Job struct {
	Number int    `json:"number"`
	Line   string `json:"line"`

	cancel context.CancelCauseFunc
	done   chan struct{} // closed when it has ended
}

// jobs are the background jobs of one shell. They end with it.
type jobs struct {
	mu   sync.Mutex
	last int
	all  []*Job
}

// List returns the jobs that run, in order.
func (j *jobs) List() []*Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.all)
}

func (j *jobs) add(line string, cancel context.CancelCauseFunc) *Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.last++
	this := &Job{Number: j.last, Line: line, cancel: cancel, done: make(chan struct{})}
	j.all = append(j.all, this)
	return this
}

func (j *jobs) remove(this *Job) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.all = slices.DeleteFunc(j.all, func(other *Job) bool { return other == this })
}

// End ends jobs and waits for them.
func (j *jobs) End(all []*Job) {
	for _, this := range all {
		this.cancel(signalled{syscall.SIGTERM})
	}
	for _, this := range all {
		<-this.done
	}
}

// StartJob runs the words of a line in the background, with sessions of its own. Its
// output goes to out; on a terminal its messages do, too.
func (a App) StartJob(ctx context.Context, out io.Writer, words []string) int {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	shared, typed := a.Shell, a.atPrompt()
	this := shared.Jobs.add(shell.Quote(words), cancel)
	a.In, a.Out, a.Answerable = NoInput, out, false
	if a.Terminal {
		a.Err = out
	}
	a.Shell = &ShellState{inJob: true, Getenv: shared.Getenv, newRoot: shared.newRoot, Dir: shared.Dir, Ensemble: shared.Ensemble, Demo: shared.Demo, Secrets: shared.TypedSecrets(), InShell: true, Script: true}
	a.Shell.kept, a.Shell.Interactive = shared.kept, typed
	fmt.Fprintf(a.Err, "[%d] %s\n", this.Number, this.Line)
	go func() { // ends with the line, or by end
		defer close(this.done)
		defer cancel(nil)
		status := a.Run(ctx, words)
		a.Shell.Close()
		shared.Jobs.remove(this)
		fmt.Fprintf(a.Err, "[%d] ended with %d: %s\n", this.Number, status, this.Line)
	}()
	return 0
}
