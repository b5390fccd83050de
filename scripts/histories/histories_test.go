package histories

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/chaos"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// roundTime is the length of one history. A new one has new znodes.
const roundTime = 10 * time.Second

// clientsPerServer is the number of clients for each server, who move between them. There
// are so many that a fault meets some in the middle of a write.
const clientsPerServer = 4

// killsPerRound is the number of kills after which a history of the campaign ends.
const killsPerRound = 50

// patience bounds what must happen in the end.
const patience = 2 * time.Minute

// TestHistories records histories under everything that a nemesis knows, and checks
// them.
func TestHistories(t *testing.T) {
	testkind.Slow(t)
	length := time.Duration(clustertest.EnvInt(t, "HISTORY_SECONDS", 4)) * time.Second
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size, " servers"), func(t *testing.T) {
			t.Parallel()
			s := newStage(t, size, fullMix(size))
			for end := time.Now().Add(length / 2); time.Now().Before(end) && !t.Failed(); {
				s.round(t, min(roundTime, time.Until(end)), 0)
			}
		})
	}
}

// TestKilledServersLoseNoWrite kills one, some and all servers at random moments under load, so many times:
// no acknowledged write is lost, and every server comes back.
func TestKilledServersLoseNoWrite(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	kills := clustertest.EnvInt(t, "HISTORY_KILLS", 4)
	s := newStage(t, 3, killMix(3))
	times, killed := 0, 0
	for times < kills && !t.Failed() {
		n := s.round(t, patience, min(killsPerRound, kills-times))
		times, killed = times+n.kills, killed+n.killed
	}
	t.Logf("killed %d times, %d servers in all, and each came back", times, killed)
}

// stage is an ensemble on which one history after another is made.
type stage struct {
	cluster *localcluster.Cluster
	servers []string
	mix     chaos.Mix
	seed    uint64
	rounds  int
}

func newStage(t *testing.T, size int, mix chaos.Mix) *stage {
	t.Helper()
	seed := uint64(clustertest.EnvInt(t, "HISTORY_SEED", 1))
	t.Logf("HISTORY_SEED=%d", seed)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	// With fsync, faults also hit servers that are waiting for the disk.
	c, st, err := localcluster.Temporary(ctx, localcluster.Spec{Size: size, Fsync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(context.Background(), false); err != nil {
			t.Error(err)
		}
	})
	return &stage{cluster: c, servers: st.Servers, mix: mix, seed: seed}
}

// round makes one history and checks it. It lasts so long, or until so many servers were
// killed, if kills is not 0. It returns the nemesis, with what that did.
func (s *stage) round(t *testing.T, length time.Duration, kills int) *nemesis {
	t.Helper()
	s.rounds++
	root := fmt.Sprintf("/h%d", s.rounds)
	log := &recorder{began: time.Now()}
	seed := s.seed + uint64(s.rounds)
	s.prepare(t, root, log, seed)
	n := &nemesis{cluster: s.cluster, schedule: chaos.Schedule(seed, s.mix), log: log}
	deadline, cancel := context.WithTimeout(t.Context(), length)
	defer cancel()
	var wg sync.WaitGroup
	working, stop := context.WithCancel(t.Context())
	defer stop()
	for id := range clientsPerServer * len(s.servers) {
		w := &worker{client: newClient(id+1, s.servers, seed, log), root: root}
		wg.Go(func() { w.run(working) }) // ends with working
	}
	err := n.run(t.Context(), deadline, func() bool { return kills > 0 && n.kills >= kills })
	stop()
	wg.Wait()
	if err == nil {
		err = s.finish(t, root, log)
	}
	s.judge(t, log.history(), n, err)
	return n
}

// prepare makes the znodes of a round.
func (s *stage) prepare(t *testing.T, root string, log *recorder, seed uint64) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	w := &worker{client: newClient(0, s.servers, seed, log), root: root}
	w.longTimeout = true
	if err := w.ensureConnected(ctx); err != nil {
		t.Fatal(err)
	}
	defer w.disconnect()
	for _, path := range []string{root, root + sequentialParent, root + ephemeralParent, twinPath(root, 0), twinPath(root, 1)} {
		w.create(kindCreate, path, 0)
		if w.nc == nil {
			t.Fatal("connection lost in peace")
		}
	}
	w.setTwins()
	w.close()
}

// finish reads everything from every server, and waits for the ephemeral znodes of the
// clients, all of whose sessions were left or have ended, to go. The bound of that wait
// is generous since nothing is measured here.
func (s *stage) finish(t *testing.T, root string, log *recorder) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for i, addr := range s.servers {
		w := &worker{client: newClient(1000+i, []string{addr}, s.seed, log), root: root}
		err := w.last(ctx)
		w.disconnect()
		if err != nil {
			return fmt.Errorf("at the end, through %s: %w", addr, err)
		}
	}
	return nil
}

// last reads all that a round has left behind.
func (w *worker) last(ctx context.Context) error {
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
			return fmt.Errorf("the connection was lost in peace over %s", path)
		}
	}
	if _, ok := w.list(w.root + sequentialParent); !ok {
		return fmt.Errorf("the children of %s are not to be had", w.root+sequentialParent)
	}
	for {
		l, ok := w.list(w.root + ephemeralParent)
		switch {
		case !ok:
			return fmt.Errorf("the children of %s are not to be had", w.root+ephemeralParent)
		case len(l.Names) == 0:
			w.close()
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("ephemeral znodes of sessions that have ended are left: %v", l.Names)
		}
		await.Sleep(ctx, 50*time.Millisecond)
	}
}

// judge checks a history, and keeps what fails.
func (s *stage) judge(t *testing.T, h []record, n *nemesis, err error) {
	t.Helper()
	dir := os.Getenv("HISTORY_DIR")
	if dir == "" {
		dir = filepath.Join(os.TempDir(), "zooctl-histories")
	}
	dir = filepath.Join(dir, fmt.Sprintf("%d-servers-seed-%d-round-%d", len(s.servers), s.seed, s.rounds))
	bad := findViolations(h, n.faults, visualizer(dir))
	if err != nil {
		bad = append(bad, err.Error())
	}
	t.Logf("round %d: %d harms; %s", s.rounds, len(n.actions), summary(h))
	if len(bad) == 0 {
		return
	}
	if err := saveHistory(dir, h, bad, n.actions); err != nil {
		t.Error(err)
	}
	for _, line := range bad[:min(len(bad), 10)] {
		t.Error(line)
	}
	t.Errorf("%d violations; the history is in %s", len(bad), dir)
}
