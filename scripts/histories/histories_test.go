package histories

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/chaos"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// roundTime is how long the test records client operations before it checks them for consistency. Each round uses new
// znodes.
const roundTime = 10 * time.Second

// clientsPerServer is high enough that a fault usually interrupts a write in progress.
const clientsPerServer = 4

// killsPerRound is the number of server kills after which the test checks the recorded operations and starts a new
// recording.
const killsPerRound = 50

func TestHistoriesAreLinearizableUnderFaults(t *testing.T) {
	testkind.Slow(t)
	length := time.Duration(testzk.EnvInt(t, "HISTORY_SECONDS", 4)) * time.Second
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size, " servers"), func(t *testing.T) {
			t.Parallel()
			s := newTestEnsemble(t, size, fullMix(size))
			for end := time.Now().Add(length / 2); time.Now().Before(end) && !t.Failed(); {
				s.runRound(t, min(roundTime, time.Until(end)), 0)
			}
		})
	}
}

// TestAcknowledgedWritesSurviveServerKills repeatedly kills one, several or all servers under load. No acknowledged
// write may be lost, and every server must restart.
func TestAcknowledgedWritesSurviveServerKills(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	kills := testzk.EnvInt(t, "HISTORY_KILLS", 4)
	s := newTestEnsemble(t, 3, killMix(3))
	times, killed := 0, 0
	for times < kills && !t.Failed() {
		n := s.runRound(t, testwait.Timeout, min(killsPerRound, kills-times))
		times, killed = times+n.kills, killed+n.killed
	}
	t.Logf("killed %d times, %d servers in all, and each came back", times, killed)
}

// testEnsemble is an ensemble on which a test injects faults and records histories of client operations.
type testEnsemble struct {
	cluster *localcluster.Cluster
	servers []string
	mix     chaos.Mix
	seed    uint64
	rounds  int
}

func newTestEnsemble(t *testing.T, size int, mix chaos.Mix) *testEnsemble {
	t.Helper()
	seed := uint64(testzk.EnvInt(t, "HISTORY_SEED", 1))
	t.Logf("HISTORY_SEED=%d", seed)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	// Enable fsync, so that some faults occur while a server is waiting for the disk.
	c, st, err := localcluster.Temporary(ctx, localcluster.Spec{Size: size, Fsync: true})
	require.NoError(t, err)
	t.Cleanup(func() {
		assert.NoError(t, c.Down(context.Background(), false))
	})
	return &testEnsemble{cluster: c, servers: st.Servers, mix: mix, seed: seed}
}

// runRound runs clients while it injects faults, and then checks the recorded operations for consistency. The round
// ends after the given duration or, if "kills" is nonzero, once that many servers have been killed. runRound returns
// the fault injector.
func (e *testEnsemble) runRound(t *testing.T, length time.Duration, kills int) *nemesis {
	t.Helper()
	e.rounds++
	root := fmt.Sprintf("/h%d", e.rounds)
	log := &recorder{began: time.Now()}
	seed := e.seed + uint64(e.rounds)
	e.prepare(t, root, log, seed)

	n := &nemesis{cluster: e.cluster, schedule: chaos.Schedule(seed, e.mix), log: log}
	deadline, cancel := context.WithTimeout(t.Context(), length)
	defer cancel()

	var wg sync.WaitGroup
	working, stop := context.WithCancel(t.Context())
	defer stop()
	for id := range clientsPerServer * len(e.servers) {
		w := &worker{client: newClient(id+1, e.servers, seed, log), root: root}
		wg.Go(func() { w.run(working) })
	}

	err := n.run(t.Context(), deadline, func() bool { return kills > 0 && n.kills >= kills })
	stop()
	wg.Wait()
	if err == nil {
		err = e.finish(t, root, log)
	}

	e.checkHistory(t, log.history(), n, err)
	return n
}

// prepare creates the znodes under root that the clients use during one round of the test.
func (e *testEnsemble) prepare(t *testing.T, root string, log *recorder, seed uint64) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	w := &worker{client: newClient(0, e.servers, seed, log), root: root}
	w.longTimeout = true
	require.NoError(t, w.ensureConnected(ctx))
	defer w.disconnect()

	for _, path := range []string{root, root + sequentialParent, root + ephemeralParent, twinPath(root, 0), twinPath(root, 1)} {
		w.create(kindCreate, path, 0)
		if w.nc == nil {
			t.Fatal("the connection was lost during setup, before any fault")
		}
	}

	w.setTwins()
	w.close()
}

// finish reads the final state of the znodes under root from every server. It records those reads in the log, so that
// the consistency check includes them.
func (e *testEnsemble) finish(t *testing.T, root string, log *recorder) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	for i, addr := range e.servers {
		w := &worker{client: newClient(1000+i, []string{addr}, e.seed, log), root: root}
		err := w.readFinalState(ctx)
		w.disconnect()
		if err != nil {
			return fmt.Errorf("read the final state from %s: %w", addr, err)
		}
	}
	return nil
}

// readFinalState reads all znodes that the test clients used, and waits until their ephemeral znodes have been deleted.
func (w *worker) readFinalState(ctx context.Context) error {
	defer w.disconnect()
	w.longTimeout = true
	if err := w.ensureConnected(ctx); err != nil {
		return err
	}

	paths := []string{twinPath(w.root, 0), twinPath(w.root, 1)}
	for i := range keyCount {
		paths = append(paths, keyPath(w.root, i))
	}
	for _, path := range paths {
		if w.syncAndGet(path); w.nc == nil {
			return fmt.Errorf("read %s: the connection was lost although no fault is active", path)
		}
	}

	if _, ok := w.list(w.root + sequentialParent); !ok {
		return fmt.Errorf("cannot list the children of %s", w.root+sequentialParent)
	}

	for {
		l, ok := w.list(w.root + ephemeralParent)
		switch {
		case !ok:
			return fmt.Errorf("cannot list the children of %s", w.root+ephemeralParent)
		case len(l.Names) == 0:
			w.close()
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("ephemeral znodes outlived their sessions: %v", l.Names)
		}
		await.Sleep(ctx, 50*time.Millisecond)
	}
}

// checkHistory fails the test if the recorded client operations violate a consistency guarantee. On failure, it saves
// the operations to disk for debugging.
func (e *testEnsemble) checkHistory(t *testing.T, h []record, n *nemesis, err error) {
	t.Helper()
	dir := os.Getenv("HISTORY_DIR")
	if dir == "" {
		dir = filepath.Join(os.TempDir(), "zooctl-histories")
	}
	dir = filepath.Join(dir, fmt.Sprintf("%d-servers-seed-%d-round-%d", len(e.servers), e.seed, e.rounds))

	bad := findViolations(h, n.faults, visualizer(dir))
	if err != nil {
		bad = append(bad, err.Error())
	}
	t.Logf("round %d: %d faults; %s", e.rounds, len(n.actions), summary(h))
	if len(bad) == 0 {
		return
	}

	assert.NoError(t, saveHistory(dir, h, bad, n.actions))
	for _, line := range bad[:min(len(bad), 10)] {
		t.Errorf("violation: %s", line)
	}
	t.Errorf("%d violations; the history is in %s", len(bad), dir)
}
