package repl

import (
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// fakeScreen is a stub for the shell's display that only counts method calls.
type fakeScreen struct{ renewed, hidden atomic.Int32 }

func (s *fakeScreen) Renew() { s.renewed.Add(1) }
func (s *fakeScreen) Hide()  { s.hidden.Add(1) }

func TestCacheOfChildZnodeNamesRemovesItsWatchesWhenIdle(t *testing.T) {
	servers := clustertest.New(t).Servers()
	a := cli.New(nil, io.Discard, io.Discard, func(string) string { return "" }, nil)
	a.Line.Ensemble.Servers = servers
	screen := &fakeScreen{}
	z := newChildCache(screen)
	defer z.close()
	read := func(path string) []string {
		t.Helper()
		names, err := z.children(t.Context(), a, path)
		require.NoError(t, err)
		return names
	}

	before := testzk.Watches(t, servers)
	for range 3 {
		read("/")
		read("/zookeeper")
	}
	assert.Equal(t, 2, testzk.Watches(t, servers)-before, "watches after listing two znodes")

	conn := testzk.Dial(t, servers)
	must.Get(conn.Create(t.Context(), "/new", nil, ops.CreateOptions{}))(t)
	testwait.Until(t, "the cache lists /new", func() bool { return slices.Contains(read("/"), "new") })

	z.mu.Lock()
	z.idleTimeout = time.Millisecond
	z.mu.Unlock()
	read("/")
	testwait.Until(t, "the watches are removed", func() bool { return testzk.Watches(t, servers) == before })
	testwait.Until(t, "the menu is hidden", func() bool { return screen.hidden.Load() > 0 })
}
