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

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// lockAloneAmongOtherLibraries has programs on Curator and kazoo contend with zooctl for the lock
// of one path, again and again. They do not see each other; zooctl never holds the lock at the
// same time as one of them.
func lockAloneAmongOtherLibraries(t *testing.T, engines []ensemble, classes string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	if err != nil {
		t.Fatal(err)
	}
	const turns = "100"
	for _, e := range engines {
		java := func(args ...string) []string {
			return append([]string{e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Contender", e.servers}, args...)
		}
		t.Run(e.engine+" mutex", func(t *testing.T) {
			e.once(t)
			dir := t.TempDir()
			contend(t, e, "/turns", dir, java("/turns", "mutex", dir, turns), []string{python, "-B", "kazoo/contender.py", e.servers, "/turns", dir, turns})
		})
		t.Run(e.engine+" read", func(t *testing.T) {
			dir := t.TempDir()
			contend(t, e, "/shared", dir, java("/shared", "read", dir, turns))
		})
	}
}

// contend takes a lock again and again until the programs have ended.
func contend(t *testing.T, e ensemble, path, dir string, programs ...[]string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	conn := clustertest.Dial(t, e.servers)
	if _, err := conn.Create(ctx, path, nil, ops.CreateOptions{}); err != nil { // Curator's would be a container, which kazoo cannot have
		t.Fatal(err)
	}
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
		if err != nil {
			t.Fatal(err)
		}
		here := filepath.Join(dir, "zooctl")
		if err := os.WriteFile(here, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if inside, err := os.ReadDir(dir); err != nil || len(inside) != 1 {
				t.Errorf("with us is %v, %v", inside, err)
			}
			time.Sleep(time.Millisecond) // the work
		}
		if err := os.Remove(here); err != nil {
			t.Fatal(err)
		}
		if err := h.Release(ctx); err != nil {
			t.Error(err)
		}
	}
	all.Wait()
	t.Logf("%d turns of ours between those of the others", ours)
}
