package simtest_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/group"
)

// In these tests, a transaction changes the group /g several times in each round trip of its watcher.
const (
	watcherRoundTrip = 50 * time.Millisecond
	changeInterval   = 10 * time.Millisecond
	changeCount      = 500
)

// listsDuringChanges returns the lists that group.Watch delivers while change is applied again and again.
func listsDuringChanges(ctx context.Context, w *sim.World, members []string, change func(n int) []ops.Op) (lists [][]group.Entry) {
	for _, id := range members {
		_, err := w.Operator.Create(ctx, "/g/"+id, []byte("0"), ops.CreateOptions{Parents: true})
		w.Must(err)
	}

	var all [][]group.Entry
	w.AllowBursts = true
	w.StartService("watcher", 0, func(ctx context.Context, p *sim.Process) {
		p.FixRoundTrip(watcherRoundTrip)
		allowErrors(w, p, p.WithSession(ctx, func(c *ops.Conn) error {
			return group.Watch(ctx, c, "/g", func(list []group.Entry) {
				w.WithCheckLock(func() { all = append(all, list) })
			})
		}))
	})
	await.Sleep(ctx, 2*time.Second)

	for n := 1; n <= changeCount && await.Sleep(ctx, changeInterval); n++ {
		_, err := w.Operator.Multi(ctx, change(n))
		w.Must(err)
	}

	w.WithCheckLock(func() { lists = slices.Clone(all) })
	return lists
}

func join(id string) ops.Op { return ops.CreateOp("/g/"+id, []byte("0"), ops.CreateOptions{}) }

func handOver(from, to int) []ops.Op {
	return []ops.Op{ops.DeleteOp(fmt.Sprint("/g/m", from), ops.Any), join(fmt.Sprint("m", to))}
}

func TestGroupWatchKeepsDeliveringWholeTransactionsOfValues(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		ids := []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}
		lists := listsDuringChanges(ctx, w, ids, func(n int) (txn []ops.Op) {
			for _, id := range ids {
				txn = append(txn, ops.SetOp("/g/"+id, fmt.Append(nil, n), ops.Any))
			}
			return txn
		})

		if len(lists) < 5 {
			w.Failf("got %d lists, want at least 5", len(lists))
		}
		for _, list := range lists {
			differs := func(m group.Entry) bool { return string(m.Data) != string(list[0].Data) }
			if len(list) != len(ids) || slices.ContainsFunc(list, differs) {
				w.Failf("got the list %q, want %d members with equal data", list, len(ids))
			}
		}
	}, sim.MultiRead)
}

func TestGroupWatchKeepsDeliveringWholeHandovers(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		// Each member stays for four round trips.
		const size = 20
		var ids []string
		for n := range size {
			ids = append(ids, fmt.Sprint("m", n))
		}
		lists := listsDuringChanges(ctx, w, ids, func(n int) []ops.Op { return handOver(n-1, n-1+size) })

		if len(lists) < 5 {
			w.Failf("got %d lists, want at least 5", len(lists))
		}
		for _, list := range lists {
			if len(list) != size {
				w.Failf("got the members %q, want %d", idsOf(list), size)
			}
		}
	}, sim.PersistentWatches)
}

func TestGroupWatchShowsNoHalfOfHandoversThatAreTooFastToRead(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		lists := listsDuringChanges(ctx, w, []string{"m0", "stable"}, func(n int) []ops.Op { return handOver(n-1, n) })

		for _, list := range lists {
			if len(list) != 2 {
				w.Failf("got the members %q, want 2", idsOf(list))
			}
		}
	})
}

func TestGroupWatchReportsOtherChangesAmongHandoversThatAreTooFastToRead(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		lists := listsDuringChanges(ctx, w, []string{"m0", "old"}, func(n int) []ops.Op {
			if n == changeCount/10 {
				return append(handOver(n-1, n), ops.DeleteOp("/g/old", ops.Any), join("new"))
			}
			return handOver(n-1, n)
		})

		if ids := idsOf(lists[len(lists)-1]); !slices.Equal(ids, []string{"new"}) {
			w.Failf("the last list has the members %q, want only the one that can be read", ids)
		}
	})
}
