package repl

import (
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// fakeScreen counts its calls.
type fakeScreen struct{ renewed, hidden atomic.Int32 }

func (s *fakeScreen) Renew() { s.renewed.Add(1) }
func (s *fakeScreen) Hide()  { s.hidden.Add(1) }

// TestIdleListsHaveNoWatches reads two lists, which cost a watch each, and then none.
func TestIdleListsHaveNoWatches(t *testing.T) {
	servers := clustertest.New(t).Servers()
	a := cli.New(nil, io.Discard, io.Discard, func(string) string { return "" }, nil)
	a.Line.Ensemble.Servers = servers
	screen := &fakeScreen{}
	z := newChildCache(screen)
	defer z.close()
	read := func(path string) []string {
		t.Helper()
		names, err := z.children(t.Context(), &a, path)
		if err != nil {
			t.Fatal(err)
		}
		return names
	}
	before := clustertest.Watches(t, servers)
	for range 3 {
		read("/")
		read("/zookeeper")
	}
	if n := clustertest.Watches(t, servers) - before; n != 2 {
		t.Errorf("%d watches, want 2", n)
	}
	conn := clustertest.Dial(t, servers)
	if _, err := conn.Create(t.Context(), "/new", nil, ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	clustertest.Until(t, "the new znode", func() bool { return slices.Contains(read("/"), "new") })
	z.mu.Lock()
	z.idleTimeout = time.Millisecond
	z.mu.Unlock()
	read("/")
	clustertest.Until(t, "the end of the watches", func() bool { return clustertest.Watches(t, servers) == before })
	clustertest.Until(t, "an empty screen", func() bool { return screen.hidden.Load() > 0 })
}
