package simtest_test

import (
	"errors"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestOnlyARepeatedIDSucceedsOnAFullQueue(t *testing.T) {
	withFullQueue(t, func(f *fullQueue, _ *sim.Process, q *queue.Queue) {
		item := make([][]byte, 1)
		_, err := q.Push(f.ctx, item, queue.PushOptions{ID: "today/1", Force: true})
		f.w.Must(err)

		for id, days := range map[string]int{"yesterday": -1, "tomorrow": 1, "expired": -2} {
			day := time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly)
			_, err := f.w.Operator.Create(f.ctx, "/q/ids/"+day+"/id-"+id, nil, ops.CreateOptions{Parents: true})
			f.w.Must(err)
		}

		for _, wait := range []time.Duration{0, 3 * time.Second} {
			for id, want := range map[string]error{
				"today/1":   nil,
				"yesterday": nil,
				"tomorrow":  nil,
				"expired":   queue.ErrFull,
				"new":       queue.ErrFull,
			} {
				began := time.Now()
				n, err := q.Push(f.ctx, item, queue.PushOptions{ID: id, Wait: wait})
				if n != 0 || !errors.Is(err, want) {
					f.w.Failf("Push with ID %q and Wait %v = %d, %v; want 0, %v", id, wait, n, err, want)
				}
				if took := time.Since(began); want == nil && took >= time.Second {
					f.w.Failf("Push with the repeated ID %q took %v, want no wait", id, took)
				}
			}
		}
	})
}
