package subprocess

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"syscall"
)

// BackgroundJob is a command line that runs in the background of zooctl's interactive shell.
type BackgroundJob struct {
	Number int    `json:"number"`
	Line   string `json:"line"`

	cancel context.CancelCauseFunc
	done   chan struct{} // closed when the job has finished
}

// BackgroundJobs tracks the background jobs of one shell. They do not outlive the shell.
type BackgroundJobs struct {
	mu         sync.Mutex
	lastNumber int
	jobs       []*BackgroundJob
}

// Start calls run in the background, and logs its start and its exit code. Cancelling ctx does not stop the
// job.
func (j *BackgroundJobs) Start(ctx context.Context, text string, log io.Writer, run func(context.Context) int) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))

	j.mu.Lock()
	j.lastNumber++
	job := &BackgroundJob{Number: j.lastNumber, Line: text, cancel: cancel, done: make(chan struct{})}
	j.jobs = append(j.jobs, job)
	j.mu.Unlock()

	fmt.Fprintf(log, "[%d] %s\n", job.Number, text)
	go func() { // runs until the job finishes or End cancels it
		defer close(job.done)
		defer cancel(nil)
		status := run(ctx)

		j.mu.Lock()
		j.jobs = slices.DeleteFunc(j.jobs, func(other *BackgroundJob) bool { return other == job })
		j.mu.Unlock()
		fmt.Fprintf(log, "[%d] ended with %d: %s\n", job.Number, status, text)
	}()
}

// List returns the running jobs in start order.
func (j *BackgroundJobs) List() []*BackgroundJob {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.jobs)
}

// End cancels the given jobs and waits for them.
func (j *BackgroundJobs) End(all []*BackgroundJob) {
	for _, job := range all {
		job.cancel(Signalled{syscall.SIGTERM})
	}
	for _, job := range all {
		<-job.done
	}
}
