//go:build unix

package recipes_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// count reads a number and writes the next. Two at once would lose one.
const count = `read n < "$1"; sleep 0.01; echo $((n + 1)) > "$1.$$" && mv "$1.$$" "$1"`

// TestLockUnderFaults has commands count in a file, each under the lock, while the servers are killed,
// paused and cut off. The file is never wrong: it has as many as have ended well, and at most
// those besides that were ended for a lost lock, which may have written before. LOCK_TURNS and
// LOCK_SEED make it longer and another.
func TestLockUnderFaults(t *testing.T) {
	testkind.SlowOnApache(t)
	t.Parallel()
	const contenders = 4
	rounds, seed := clustertest.EnvInt(t, "LOCK_TURNS", 60), uint64(clustertest.EnvInt(t, "LOCK_SEED", 1))
	cluster, servers := clustertest.Cluster(t, 3)
	file := filepath.Join(t.TempDir(), "counter")
	if err := os.WriteFile(file, []byte("0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var done, lost, sessions atomic.Int64
	ctx, end := context.WithCancel(t.Context())
	defer end()
	var wg sync.WaitGroup
	for range contenders {
		wg.Go(func() {
			for done.Load() < int64(rounds) && ctx.Err() == nil {
				c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: 6 * time.Second, ConnectTimeout: patience})
				if err != nil {
					continue // nothing was done
				}
				sessions.Add(1)
				for err == nil && done.Load() < int64(rounds) {
					var o runner.Outcome
					o, err = recipes.RunLocked(ctx, c, "/l", recipes.LockOptions{}, runner.Command{Argv: []string{"sh", "-c", count, "sh", file}})
					switch {
					case err != nil: // it was not started
					case o.Lost:
						lost.Add(1)
						err = o.LostErr
					case o.Code == 0:
						done.Add(1)
					default:
						t.Errorf("%+v", o)
					}
				}
				_ = c.Close()
			}
		})
	}
	ended := make(chan struct{})
	go func() { wg.Wait(); close(ended) }()
	faults := 0
	random := rand.New(rand.NewPCG(seed, 0))
	for over := false; !over; faults++ {
		if err := harm(ctx, cluster, random); err != nil {
			t.Error(err)
			end()
		}
		select {
		case <-ended:
			over = true
		case <-time.After(time.Duration(random.IntN(1000)) * time.Millisecond): // between two faults all is well
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil || n < done.Load() || n > done.Load()+lost.Load() {
		t.Errorf("the counter is %q, after %d commands", text, done.Load())
	}
	t.Logf("seed %d: %d commands, counter %d, %d locks lost, %d faults, %d sessions", seed, done.Load(), n, lost.Load(), faults, sessions.Load())
}

// harm does something to the servers for a while, and undoes it.
func harm(ctx context.Context, cluster *localcluster.Cluster, random *rand.Rand) error {
	type act = func(context.Context, []string) (localcluster.Status, error)
	isolate := func(ctx context.Context, nodes []string) (localcluster.Status, error) {
		return cluster.Isolate(ctx, nodes, localcluster.CutOptions{})
	}
	heal := func(ctx context.Context, _ []string) (localcluster.Status, error) { return cluster.Heal(ctx) }
	faults := []struct{ do, undo act }{{cluster.Kill, cluster.Start}, {cluster.Pause, cluster.Resume}, {isolate, heal}}
	if clustertest.Engine() != "embedded" {
		faults = faults[:2] // the links of others cannot be cut
	}
	f := faults[random.IntN(len(faults))]
	whom := []string{[]string{"leader", "minority", "all"}[random.IntN(3)]}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*patience)
	defer cancel()
	_, err := f.do(ctx, whom)
	lasts := time.Duration(random.IntN(2000)) * time.Millisecond
	if random.IntN(5) == 0 {
		lasts += 5 * time.Second // longer than a lock outlives
	}
	time.Sleep(lasts)
	_, undone := f.undo(ctx, []string{"all"})
	return errors.Join(err, undone)
}
