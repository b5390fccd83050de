package simtest

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyRequestsWithoutWorkCountAsABusyLoop(t *testing.T) {
	const requestsPerTask = 50

	for _, c := range []struct {
		name                string
		tasks, requestsEach int
		requestsAfterwards  int
		isLoop              bool
	}{
		{"many tasks", 100, requestsPerTask, 0, false},
		{"a burst at the limit", 0, 0, busyLoopRequests, false},
		{"a loop", 0, 0, busyLoopRequests + 1, true},
		{"a loop after cheap tasks", 100, 1, busyLoopRequests + 1, true},
		{"a loop between tasks", 100, 2 * requestsPerTask, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &World{began: time.Now()}
				w.ctx, w.stop = context.WithCancel(t.Context())
				defer w.stop()

				p := &Process{link: &link{world: w, name: "worker"}}
				send := func(n int) {
					for range n {
						p.link.countRequest("getData /")
					}
				}

				for range c.tasks {
					send(c.requestsEach)
					p.Excuse(requestsPerTask)
				}
				send(c.requestsAfterwards)

				if c.isLoop {
					assert.Contains(t, w.failure, "worker loops without a pause", "failure of the run")
				} else {
					assert.Empty(t, w.failure, "failure of the run")
				}
			})
		})
	}
}
