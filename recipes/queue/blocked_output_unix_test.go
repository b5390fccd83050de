//go:build unix

package queue_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestWorkerPrintsBlockedOutputAfterLosingItsSession(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "item")

	reader, writer := io.Pipe()
	lost := make(chan struct{})
	o := queue.WorkOptions{Limit: 2 * time.Second, Streams: runner.Streams{Group: true}, OnMessage: func(line string) {
		if strings.Contains(line, "takes no new work") {
			c.Close()
			close(lost)
		}
	}}
	go func() {
		defer writer.Close() // discards unread output, as the exit of a process would
		assert.Error(t, q.Work(t.Context(), runner.Command{Argv: []string{"cat"}, Stdout: writer}, o), "Work")
	}()

	<-lost
	time.Sleep(500 * time.Millisecond) // the reader is slow
	assert.Equal(t, "item", string(must.Get(io.ReadAll(reader))(t)), "output")
}
