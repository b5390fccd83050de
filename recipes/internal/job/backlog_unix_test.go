//go:build unix

package job_test

import (
	"bytes"
	"context"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestBlockedOutputDoesNotDelayTheResultPastTheLimit(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	for name, test := range map[string]struct {
		script  string
		streams runner.Streams
		code    int
	}{
		"success":       {"echo text >&2", runner.Streams{}, 0},
		"failure":       {"echo text; exit 3", runner.Streams{Group: true}, 3},
		"still running": {"echo text; exec sleep 60", runner.Streams{LineBuffer: true}, 124},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var printed bytes.Buffer
			var backlog job.Backlog
			cmd, reading := shell(test.script), make(chan struct{})
			cmd.Stdout = writerFunc(func(b []byte) (int, error) {
				<-reading
				return printed.Write(b)
			})
			cmd.Stderr = cmd.Stdout

			ctx, cancel := context.WithCancel(t.Context())
			r := job.Attempt{Command: cmd, IsLast: true, Limit: 2 * time.Second, Backlog: &backlog, Messages: io.Discard, Output: job.NewOutput(cmd, test.streams)}.Run(ctx)
			cancel()
			assert.Equal(t, test.code, r.Code, "exit code in %+v", r)
			assert.True(t, backlog.IsBlocked(), "IsBlocked before the output is read")

			close(reading)
			assert.NoError(t, backlog.Wait(t.Context()), "Wait")
			assert.Equal(t, "text\n", printed.String(), "output")
			assert.False(t, backlog.IsBlocked(), "IsBlocked after the output is read")
		})
	}
}

func TestSlowReaderGetsAllOutputBeforeTheResultWithinTheLimit(t *testing.T) {
	t.Parallel()

	var printed bytes.Buffer
	var backlog job.Backlog
	cmd := shell("echo text")
	cmd.Stdout = writerFunc(func(b []byte) (int, error) {
		time.Sleep(700 * time.Millisecond)
		return printed.Write(b)
	})

	r := job.Attempt{Command: cmd, Limit: time.Hour, Backlog: &backlog, Output: job.NewOutput(cmd, runner.Streams{Group: true})}.Run(t.Context())

	assert.Equal(t, job.Done, r.Verdict, "verdict of %+v", r)
	assert.False(t, backlog.IsBlocked(), "IsBlocked")
	assert.Equal(t, "text\n", printed.String(), "output")
}

func TestCanceledAttemptWithBlockedOutputIsNotAWorkerFault(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	var backlog job.Backlog
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := shell("echo text")
	cmd.Stdout = writerFunc(func(b []byte) (int, error) {
		cancel()
		<-t.Context().Done()
		return len(b), nil
	})

	job.Attempt{Command: cmd, Limit: 2 * time.Second, Backlog: &backlog, Output: job.NewOutput(cmd, runner.Streams{Group: true})}.Run(ctx)
	assert.NoError(t, backlog.Wait(t.Context()), "Wait")
}
