package job

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestFullWriteQueueThrottlesWithoutLosingOutput(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		var printed bytes.Buffer
		q, reading := &writeQueue{deadline: time.Now()}, make(chan struct{})
		q.enqueue(func() { <-reading })

		const size, count = maxQueuedBytes / 8, 10
		for range count {
			queuedWriter{q, &printed}.Write(make([]byte, size))
		}
		assert.Equal(t, 3*minPrintWait, time.Since(q.deadline), "delay of the three writes that exceed the buffer")

		close(reading)
		<-q.enqueue(func() {})
		assert.Equal(t, size*count, printed.Len(), "printed bytes")
	})
}
