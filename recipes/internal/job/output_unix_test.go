//go:build unix

package job_test

import (
	"bytes"
	"context"
	"io"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/runner"
)

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// If a job's output lacks a final newline, the LineBuffer and Prefix options add one before the next job's output. The
// Group option adds none.
func TestLineBufferingAddsMissingNewlineBetweenJobOutputs(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		streams runner.Streams
		label   string
		want    string
	}{
		{runner.Streams{Group: true}, "x", "1\n\n21\n\n2"},
		{runner.Streams{LineBuffer: true}, "x", "1\n\n2\n1\n\n2"},
		{runner.Streams{Prefix: true}, "a\tb\n\x1b\n", strings.Repeat("a b  \t1\na b  \t\na b  \t2\n", 2)},
	} {
		var out bytes.Buffer
		cmd := shell(`printf '1\n\n2'`)
		cmd.Stdout = &out
		attempt := job.Attempt{Command: cmd, Output: job.NewOutput(cmd, c.streams), Label: []byte(c.label)}
		for range 2 {
			r := attempt.Run(t.Context())
			assert.Equal(t, job.Done, r.Verdict, "options %+v, result %+v: verdict", c.streams, r)
		}
		assert.Equal(t, c.want, out.String(), "output with the options %+v", c.streams)
	}
}

func TestLongJobOutputIsNotKeptInMemory(t *testing.T) { // not parallel, because it measures the heap
	testkind.Slow(t)
	const size = 32 << 20
	for _, streams := range []runner.Streams{{Group: true}, {LineBuffer: true}} {
		var heap runtime.MemStats
		printed := 0
		cmd := shell(`head -c 33554432 /dev/zero`)
		cmd.Stdout = writerFunc(func(b []byte) (int, error) {
			if printed == 0 {
				runtime.GC()
				runtime.ReadMemStats(&heap)
			}
			printed += len(b)
			return len(b), nil
		})

		r := job.Attempt{Command: cmd, Output: job.NewOutput(cmd, streams)}.Run(t.Context())

		assert.Equal(t, job.Done, r.Verdict, "options %+v: verdict of %+v", streams, r)
		assert.Equal(t, size, printed, "options %+v: bytes printed", streams)
		assert.LessOrEqual(t, heap.HeapAlloc, uint64(size/4), "options %+v: heap size", streams)
	}
}

func TestFailureToWriteJobOutputIsReportedAsWorkerError(t *testing.T) {
	t.Parallel()
	cmd := shell(`echo result`)
	cmd.Stdout = writerFunc(func([]byte) (int, error) { return 0, syscall.ENOSPC })
	r := job.Attempt{Command: cmd, Output: job.NewOutput(cmd, runner.Streams{Group: true})}.Run(t.Context())
	assert.Equal(t, job.WorkerFault, r.Verdict, "verdict of %+v", r)
	assert.Error(t, r.Err, "error of the attempt")
}

func TestCanceledJobReturnsEvenIfStdoutIsBlocked(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := shell(`echo result`)
	cmd.Stdout = writerFunc(func([]byte) (int, error) {
		cancel()
		<-t.Context().Done()
		return 0, io.ErrClosedPipe
	})

	r := (job.Attempt{Command: cmd, Output: job.NewOutput(cmd, runner.Streams{Group: true})}).Run(ctx)
	assert.Equal(t, job.Cancelled, r.Verdict, "verdict of %+v", r)
}
