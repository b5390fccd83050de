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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// incrementScript increments the number in a file. It is not atomic, so concurrent runs would lose an update.
const incrementScript = `read n < "$1"; sleep 0.01; echo $((n + 1)) > "$1.$$" && mv "$1.$$" "$1"`

// TestLockPreventsLostUpdatesWhileServersFail runs commands that increment a counter file under a lock while servers
// are killed, paused and isolated. The counter must include every successful command. It may also include commands
// that lost the lock, because they may have written before they were terminated.
//
// LOCK_TURNS sets the number of commands, and LOCK_SEED sets the random seed.
func TestLockPreventsLostUpdatesWhileServersFail(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()

	const contenders = 4
	rounds, seed := testzk.EnvInt(t, "LOCK_TURNS", 60), uint64(testzk.EnvInt(t, "LOCK_SEED", 1))
	cluster, servers := clustertest.Cluster(t, 3)
	file := filepath.Join(t.TempDir(), "counter")
	require.NoError(t, os.WriteFile(file, []byte("0\n"), 0o600))

	var done, lost, sessions atomic.Int64
	ctx, end := context.WithCancel(t.Context())
	defer end()
	var wg sync.WaitGroup
	for range contenders {
		wg.Go(func() {
			for done.Load() < int64(rounds) && ctx.Err() == nil {
				c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: 6 * time.Second, ConnectTimeout: testwait.Timeout})
				if err != nil {
					continue // no command has run, so it is safe to retry
				}
				sessions.Add(1)
				for err == nil && done.Load() < int64(rounds) {
					var o runner.Outcome
					o, err = recipes.RunLocked(ctx, c, "/l", recipes.LockOptions{}, runner.Command{Argv: []string{"sh", "-c", incrementScript, "sh", file}})
					switch {
					case err != nil: // the command did not start
					case o.Lost:
						lost.Add(1)
						err = o.LostErr
					case o.Code == 0:
						done.Add(1)
					default:
						t.Errorf("RunLocked() = %+v, want exit code 0 or a lost lock", o)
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
		if !assert.NoError(t, injectServerFault(ctx, cluster, random), "injecting a server fault") {
			end()
		}
		select {
		case <-ended:
			over = true
		case <-time.After(time.Duration(random.IntN(1000)) * time.Millisecond): // let the ensemble run normally between faults
		}
	}

	text, err := os.ReadFile(file)
	require.NoError(t, err, "ReadFile")
	n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	assert.NoError(t, err, "parsing the counter")
	assert.GreaterOrEqual(t, n, done.Load(), "the counter must include every successful command")
	assert.LessOrEqual(t, n, done.Load()+lost.Load(), "the counter must not exceed the number of started commands")
	t.Logf("seed %d: %d commands, counter %d, %d locks lost, %d faults, %d sessions", seed, done.Load(), n, lost.Load(), faults, sessions.Load())
}

// injectServerFault kills, pauses or isolates random servers for a random time, and then repairs them.
func injectServerFault(ctx context.Context, cluster *localcluster.Cluster, random *rand.Rand) error {
	type act = func(context.Context, []string) (localcluster.Status, error)
	isolate := func(ctx context.Context, nodes []string) (localcluster.Status, error) {
		return cluster.Isolate(ctx, nodes, localcluster.CutOptions{})
	}
	heal := func(ctx context.Context, _ []string) (localcluster.Status, error) { return cluster.Heal(ctx) }
	faults := []struct{ do, undo act }{{cluster.Kill, cluster.Start}, {cluster.Pause, cluster.Resume}, {isolate, heal}}
	if clustertest.Engine() != "embedded" {
		faults = faults[:2] // only embedded servers can be isolated
	}

	f := faults[random.IntN(len(faults))]
	targets := []string{[]string{"leader", "minority", "all"}[random.IntN(3)]}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*testwait.Timeout)
	defer cancel()
	_, err := f.do(ctx, targets)

	lasts := time.Duration(random.IntN(2000)) * time.Millisecond
	if random.IntN(5) == 0 {
		lasts += 5 * time.Second // make the fault last so long that the lock holder loses its lock
	}
	time.Sleep(lasts)

	_, undone := f.undo(ctx, []string{"all"})
	return errors.Join(err, undone)
}
