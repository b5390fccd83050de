package queue

import (
	"testing"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

func TestClearedItemHasNotSucceededElsewhere(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	q, err := Open(clustertest.Dial(t, clustertest.Start(t, 1)), Place{Path: "/q"})
	must(q, err)
	must(q.register(ctx, recipelayout.QueueWorkers))
	r := finalStateReader{q: q, failures: &failureLog{}}
	for _, want := range []job.FinalState{job.Inconclusive, job.DoneElsewhere} { // the second item is pushed after the clear
		must(q.Push(ctx, [][]byte{[]byte("x")}, PushOptions{}))
		item, err := q.NewConsumer().TryNext(ctx)
		must(item, err)
		r.failures.add(item)
		if want == job.Inconclusive {
			must(nil, item.Retry(ctx, 0))
			_, _, err = q.Clear(ctx)
		} else {
			err = item.Done(ctx)
		}
		must(nil, err)
		if fates, err := r.finalStates(ctx, []string{item.Name}); err != nil || fates[item.Name] != want {
			t.Errorf("%v, want %v: %v", fates, want, err)
		}
	}
}
