package peers_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// checkLockContention makes Curator, kazoo and zooctl compete for one lock. Curator and kazoo ignore each other's
// lock znodes, but zooctl must never hold the lock at the same time as either of them.
func checkLockContention(t *testing.T, engines []ensemble, classes string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	require.NoError(t, err)

	const turns = "100"
	for _, e := range engines {
		java := func(args ...string) []string {
			return append([]string{e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Contender", e.servers}, args...)
		}
		t.Run(e.engine+" mutex", func(t *testing.T) {
			e.markRepeated(t)
			dir := t.TempDir()
			contend(t, e, "/turns", dir, java("/turns", "mutex", dir, turns), []string{python, "-B", "kazoo/contender.py", e.servers, "/turns", dir, turns})
		})
		t.Run(e.engine+" read", func(t *testing.T) {
			dir := t.TempDir()
			contend(t, e, "/shared", dir, java("/shared", "read", dir, turns))
		})
	}
}

// contend starts the given programs, which all use the lock at path, and acquires that lock repeatedly until they exit.
// Each client keeps a file in dir while it holds the lock. The test fails if contend finds another client's file while
// holding the lock.
func contend(t *testing.T, e ensemble, path, dir string, programs ...[]string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	conn := testzk.Dial(t, e.servers)
	must.Get(conn.Create(ctx, path, nil, ops.CreateOptions{}))(t) // Curator would create a container znode, whose automatic deletion kazoo does not handle

	var running atomic.Int32
	running.Store(int32(len(programs)))
	var all sync.WaitGroup
	for _, argv := range programs {
		all.Go(func() {
			defer running.Add(-1)
			if out, err := output(exec.CommandContext(ctx, argv[0], argv[1:]...)); err != nil {
				t.Errorf("%s: %v\n%s", filepath.Base(argv[0]), err, out)
			}
		})
	}
	defer all.Wait()

	ours := 0
	for ; running.Load() > 0; ours++ {
		h, err := recipes.Acquire(ctx, conn, path, recipes.LockOptions{})
		require.NoError(t, err)

		here := filepath.Join(dir, "zooctl")
		require.NoError(t, os.WriteFile(here, nil, 0o600))
		for range 2 {
			assert.Len(t, must.Get(os.ReadDir(dir))(t), 1, "holders' files while zooctl holds the lock")
			time.Sleep(time.Millisecond) // give an overlapping holder time to appear
		}

		require.NoError(t, os.Remove(here))
		assert.NoError(t, h.Release(ctx))
	}

	all.Wait()
	t.Logf("zooctl acquired the lock %d times", ours)
}
