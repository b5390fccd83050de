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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/runner"
)

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

func TestOutputOfTriesInARow(t *testing.T) {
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
		try := job.Attempt{Command: cmd, Output: job.NewOutput(cmd, c.streams), Label: []byte(c.label)}
		for range 2 {
			if r := try.Run(t.Context()); r.Verdict != job.Done {
				t.Errorf("%+v: %+v", c.streams, r)
			}
		}
		if out.String() != c.want {
			t.Errorf("%+v: %q, want %q", c.streams, &out, c.want)
		}
	}
}

func TestLongOutputIsNotKeptInMemory(t *testing.T) { // not in parallel: it measures the heap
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
		if r.Verdict != job.Done || printed != size || heap.HeapAlloc > size/4 {
			t.Errorf("%+v: %d bytes printed, %d in memory: %+v", streams, printed, heap.HeapAlloc, r)
		}
	}
}

func TestLostOutputIsAFaultOfTheWorker(t *testing.T) {
	t.Parallel()
	cmd := shell(`echo result`)
	cmd.Stdout = writerFunc(func([]byte) (int, error) { return 0, syscall.ENOSPC })
	r := job.Attempt{Command: cmd, Output: job.NewOutput(cmd, runner.Streams{Group: true})}.Run(t.Context())
	if r.Verdict != job.WorkerFault || r.Err == nil {
		t.Errorf("%+v", r)
	}
}

func TestStalledReaderDoesNotKeepACancelledTry(t *testing.T) {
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
	if r := (job.Attempt{Command: cmd, Output: job.NewOutput(cmd, runner.Streams{Group: true})}).Run(ctx); r.Verdict != job.Cancelled {
		t.Errorf("%+v", r)
	}
}
