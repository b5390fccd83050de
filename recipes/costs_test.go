package recipes_test

import (
	"errors"
	"fmt"
	"maps"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

// asked compares what a session has asked for. Heartbeats, which are transactions, come with
// the time and are left out, except where a transaction is expected.
func asked(t *testing.T, what string, p *wiretest.Proxy, want wiretest.Counts) {
	t.Helper()
	got := p.Counts()
	if want[wire.OpMulti] > 0 {
		delete(got, wire.OpExists) // 3.8 does not tell when the znodes of a transaction were made
	}
	if want[wire.OpMulti] > 0 {
		got[wire.OpMulti] = min(got[wire.OpMulti], want[wire.OpMulti])
	} else {
		delete(got, wire.OpMulti)
	}
	if !maps.Equal(got, want) {
		t.Errorf("%s asks for %v, want %v", what, got, want)
	}
}

// TestRequestsOfEachStep: what each step of a lock asks the servers for, exactly.
func TestRequestsOfEachStep(t *testing.T) {
	t.Parallel()
	s := servers(t)
	other := dial(t, s)
	for _, path := range []string{"/l", "/a", "/b"} {
		create(t, other, path, ops.CreateOptions{})
	}
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)

	// A free lock: its znodes are made, and the queue and the ACL are read without waiting for that.
	p.Hold()
	w := waitSeenBy(t, c, other, "/l", 1)
	until(t, "all are under way", func() bool { return len(p.Peek()) == 3 })
	p.Release()
	h := w.has(t)
	asked(t, "a free lock", p, wiretest.Counts{wire.OpMulti: 1, wire.OpGetACL: 1, wire.OpGetChildren2: 1})
	release(t, h)
	asked(t, "a release", p, wiretest.Counts{wire.OpMulti: 1})

	// A taken one.
	h = acquire(t, other, "/l")
	if _, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true}); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("%v", err)
	}
	asked(t, "a try that fails", p, wiretest.Counts{wire.OpSync: 1, wire.OpGetChildren2: 1})
	next := waitSeenBy(t, c, other, "/l", 2)
	until(t, "it watches", func() bool { return p.Peek()[wire.OpGetData] > 0 })
	asked(t, "a waiter", p, wiretest.Counts{wire.OpMulti: 1, wire.OpGetACL: 1, wire.OpGetChildren2: 1, wire.OpGetData: 1})
	release(t, h)
	h = next.has(t)
	asked(t, "its turn", p, wiretest.Counts{wire.OpGetChildren2: 1})
	release(t, h)
	p.Counts()

	// Several, and several layouts, are one transaction.
	h, err := recipes.AcquireAll(t.Context(), c, []string{"/b", "/a", "/l"}, recipes.LockOptions{Layout: recipes.Both})
	if err != nil {
		t.Fatal(err)
	}
	asked(t, "three locks", p, wiretest.Counts{wire.OpMulti: 1, wire.OpGetACL: 3, wire.OpGetChildren2: 3})
	release(t, h)
	asked(t, "their release", p, wiretest.Counts{wire.OpMulti: 1})
}

// TestMissingParentsAreContainers: the missing parents of a lock are created with it, as containers.
func TestMissingParentsAreContainers(t *testing.T) {
	t.Parallel()
	s := servers(t)
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	release(t, acquire(t, c, "/a/b/l"))
	if clustertest.Engine() == "embedded" { // Apache ZooKeeper looks for empty ones once a minute
		until(t, "the servers have cleaned up", func() bool {
			_, ok, err := c.Exists(t.Context(), "/a")
			return !ok && err == nil
		})
	}
}

// TestLocksOnOldServers: servers before 3.5 know neither containers nor create2, and refuse a
// transaction with them. One lock, or several at once, can be acquired all the same.
func TestLocksOnOldServers(t *testing.T) {
	t.Parallel()
	s := servers(t)
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	for i, refusal := range []wire.Code{wire.CodeUnimplemented, wire.CodeMarshallingError} {
		for _, paths := range [][]string{{"/one"}, {"/two", "/three/below"}} {
			for j := range paths {
				paths[j] = fmt.Sprintf("/old%d%s", i, paths[j])
			}
			p.Refuse(wire.OpMulti, refusal)
			h, err := recipes.AcquireAll(t.Context(), c, paths, recipes.LockOptions{})
			if err != nil {
				t.Fatalf("%v: %v", paths, err)
			}
			for _, path := range paths {
				if nodes := queue(t, c, path); len(nodes) != 1 {
					t.Errorf("%s: %v", path, nodes)
				}
			}
			release(t, h)
		}
	}
}
