package shard_test

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/shard"
)

// ledger records which member looks after each key, and the fencing numbers.
type ledger struct {
	t     *testing.T
	mu    sync.Mutex
	owner map[string]string
	fence map[string]int64
}

func (l *ledger) do(name string) func(context.Context, string, *recipes.Held) {
	return func(ctx context.Context, key string, lock *recipes.Held) {
		l.mu.Lock()
		if other := l.owner[key]; other != "" {
			l.t.Errorf("%s and %s look after %s", name, other, key)
		}
		if lock.Fence() <= l.fence[key] {
			l.t.Errorf("the fencing number of %s has not grown: %d after %d", key, lock.Fence(), l.fence[key])
		}
		l.owner[key], l.fence[key] = name, lock.Fence()
		l.mu.Unlock()
		<-ctx.Done()
		l.mu.Lock()
		delete(l.owner, key)
		l.mu.Unlock()
	}
}

// awaitDivision waits until each key has the owner that Divide chooses, and returns the owners.
func (l *ledger) awaitDivision(keys []string, members ...string) map[string]string {
	l.t.Helper()
	want := shard.Divide(keys, members)
	for end := time.Now().Add(clustertest.Patience); ; time.Sleep(5 * time.Millisecond) {
		l.mu.Lock()
		now := maps.Clone(l.owner)
		l.mu.Unlock()
		if maps.Equal(now, want) {
			return now
		}
		if time.Now().After(end) {
			l.t.Fatalf("the owners are %v, want %v", now, want)
		}
	}
}

func (l *ledger) fences() map[string]int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.fence)
}

// While keys move, no key is looked after by two members.
func TestKeysMoveWhenMembersJoinAndLeave(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	keys := append(names("k", 28), "a/b", ".")
	l := &ledger{t: t, owner: make(map[string]string), fence: make(map[string]int64)}
	join := func(name string) (leave func()) {
		c := clustertest.Dial(t, servers)
		ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
		done := make(chan error, 1)
		go func() { done <- shard.Join(ctx, c, "/shards", keys, shard.Options{Name: name, Do: l.do(name)}) }()
		leave = sync.OnceFunc(func() {
			stop()
			if err := <-done; err != nil {
				t.Error(name, err)
			}
		})
		t.Cleanup(leave)
		return leave
	}
	join("a")
	l.awaitDivision(keys, "a")
	join("b")
	two := l.awaitDivision(keys, "a", "b")
	before := l.fences()
	leave := join("c")
	three := l.awaitDivision(keys, "a", "b", "c")
	after := l.fences()
	var amongOld []string
	for key, was := range two {
		switch is := three[key]; {
		case is == was && after[key] != before[key]:
			t.Errorf("%s stays with %s, but was taken again", key, was)
		case is != was && is != "c":
			amongOld = append(amongOld, key)
		}
	}
	if len(amongOld) > len(keys)/10 { // the limit on a member's keys may move a few
		t.Errorf("%q have moved between the old members", amongOld)
	}
	leave()
	l.awaitDivision(keys, "a", "b")

	if err := shard.Join(t.Context(), clustertest.Dial(t, servers), "/shards", []string{"other"}, shard.Options{Do: l.do("other")}); !errors.Is(err, recipes.ErrBadData) {
		t.Errorf("other keys: %v", err)
	}
}
