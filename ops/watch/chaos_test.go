package watch_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// version identifies one state of a znode. The czxid distinguishes znodes that were recreated at the same path.
type version struct {
	czxid int64
	n     int32
}

func (v version) before(w version) bool {
	return v.czxid < w.czxid || (v.czxid == w.czxid && v.n < w.n)
}

// The written type pairs a znode version with the zxid of the write that produced the version.
type written struct {
	version

	mzxid int64
}

// recorder modifies a subtree and records the versions that it writes. Each znode has a single writer.
type recorder struct {
	t               *testing.T
	servers         string
	left            atomic.Int64 // number of changes that remain to be made
	changesPerFault int64        // changes to make between two faults

	mu      sync.Mutex
	written map[string][]written
}

// maxZnodes is the maximum size of the subtree, including its twenty parent znodes.
const maxZnodes = 1000

func path(i int) string {
	if i < 20 {
		return fmt.Sprintf("/t/%d", i)
	}
	return fmt.Sprintf("/t/%d/%d", i%20, i)
}

func (r *recorder) record(path string, s ops.Stat) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := written{version{s.Czxid, s.Version}, s.Mzxid}
	if all := r.written[path]; len(all) == 0 || all[len(all)-1].before(m.version) {
		r.written[path] = append(all, m)
	}
}

// write makes random changes to the znodes assigned to one writer goroutine. It returns when the number of remaining
// changes, r.left, reaches zero.
func (r *recorder) write(ctx context.Context, first, writers int, rng *rand.Rand) error {
	c, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()

	for r.left.Add(-1) >= 0 {
		p := path(first + writers*rng.IntN(maxZnodes/writers))
		for {
			err := r.change(ctx, c, p, rng)
			if err == nil {
				break
			}

			if c.Err() != nil { // the session can expire on a busy machine
				next, err := r.dial(ctx)
				if err != nil {
					return err
				}
				_ = c.Close()
				c = next
				continue
			}
			if !ops.Transient(err) && !errors.Is(err, ops.ErrOutcomeUnknown) {
				return err
			}
		}
	}
	return nil
}

func (r *recorder) dial(ctx context.Context) (*ops.Conn, error) {
	return ops.Dial(ctx, ops.Config{Servers: strings.Split(r.servers, ","), SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout})
}

// The change method creates, updates or occasionally deletes the znode at p.
func (r *recorder) change(ctx context.Context, c *ops.Conn, p string, rng *rand.Rand) error {
	if up := ops.Parent(p); up != "/t" && rng.IntN(300) == 0 { // deleting the parent is safe, because no other writer modifies it or its children
		_, err := c.Remove(ctx, up, ops.RemoveOptions{Recursive: true})
		if errors.Is(err, ops.ErrNoNode) {
			return nil
		}
		return err
	}

	if rng.IntN(5) == 0 {
		err := c.Delete(ctx, p, ops.Any)
		if errors.Is(err, ops.ErrNotEmpty) || errors.Is(err, ops.ErrNoNode) {
			return nil
		}
		return err
	}

	s, err := c.Set(ctx, p, []byte(strconv.Itoa(rng.Int())), ops.Any)
	if errors.Is(err, ops.ErrNoNode) {
		if _, err = c.Create(ctx, p, nil, ops.CreateOptions{}); errors.Is(err, ops.ErrNoNode) {
			return r.change(ctx, c, ops.Parent(p), rng) // create the missing parent, which no other writer modifies
		}
		if err == nil || errors.Is(err, ops.ErrNodeExists) {
			s, err = c.Stat(ctx, p) // this Stat reflects our create, because each znode has a single writer
		}
	}

	if err == nil {
		r.record(p, s)
	}
	return err
}

// injectFaults kills, pauses and partitions servers until the writers finish. It returns the number of faults.
func (r *recorder) injectFaults(ctx context.Context, cluster *localcluster.Cluster, rng *rand.Rand) (int, error) {
	cut := func(ctx context.Context, nodes []string) (localcluster.Status, error) {
		return cluster.Isolate(ctx, nodes, localcluster.CutOptions{OneWay: rng.IntN(3) == 0})
	}
	acts := []func(context.Context, []string) (localcluster.Status, error){cluster.Kill, cluster.Pause, cut}
	if clustertest.Engine() != "embedded" {
		acts = acts[:2] // only embedded servers can be partitioned
	}

	faults := 0
	for next := r.left.Load() - r.changesPerFault; r.left.Load() > 0 && ctx.Err() == nil; time.Sleep(time.Millisecond) {
		if r.left.Load() > next {
			continue
		}

		whom := []string{"1", "2", "3", "leader", "1", "2", "3", "majority"}[rng.IntN(8)]
		if _, err := acts[rng.IntN(len(acts))](ctx, []string{whom}); err != nil && !errors.Is(err, localcluster.ErrNoNode) {
			return faults, err
		}
		faults++
		time.Sleep(time.Duration(rng.IntN(600)) * time.Millisecond)

		if err := restoreCluster(ctx, cluster); err != nil {
			return faults, err
		}
		next = r.left.Load() - r.changesPerFault
	}
	return faults, nil
}

// restoreCluster resumes, restarts and reconnects all servers. It keeps trying, because a start can time out on a
// busy machine.
func restoreCluster(ctx context.Context, cluster *localcluster.Cluster) error {
	for end := time.Now().Add(5 * time.Minute); ; {
		_, err := cluster.Resume(ctx, []string{"all"})
		if err == nil {
			_, err = cluster.Start(ctx, []string{"all"})
		}
		if err == nil && clustertest.Engine() == "embedded" {
			_, err = cluster.Heal(ctx)
		}
		if err == nil || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
	}
}

// This test modifies a thousand watched znodes while servers are killed, paused and partitioned, and while the
// watcher reconnects and stalls. The watcher's cache must end up matching the servers, and znode versions must be
// reported in order. A version may be skipped only if an event says that changes were missed or combined. The
// environment variables WATCH_CHANGES and WATCH_SEED set the number of changes and the random seed.
func TestWatcherNeverSilentlyMissesChangesWhileServersFail(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()

	usual := 2000
	if clustertest.Engine() != "embedded" {
		usual = 500 // Apache servers take seconds to restart
	}
	changes, seed := testzk.EnvInt(t, "WATCH_CHANGES", usual), uint64(testzk.EnvInt(t, "WATCH_SEED", 1))
	t.Logf("%d changes, seed %d", changes, seed)

	cluster, servers := clustertest.Cluster(t, 3)
	c := dial(t, servers)
	must.Get(c.Create(t.Context(), "/t", nil, ops.CreateOptions{}))(t)

	r := &recorder{t: t, servers: servers, written: make(map[string][]written)}
	r.left.Store(int64(changes))
	r.changesPerFault = int64(max(200, changes/100))
	s := open(t, servers, watch.Options{Paths: []string{"/t"}, Recursive: true})

	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)

	var wg, writers sync.WaitGroup
	const parties = 10 // the number of writers must divide the 20 parents, so that a parent and its children share a writer
	for i := range parties {
		writers.Go(func() {
			if err := r.write(ctx, i, parties, rand.New(rand.NewPCG(seed, uint64(i)))); err != nil {
				cancel(fmt.Errorf("writer: %w", err))
			}
		})
	}

	faults := 0
	wg.Go(func() {
		var err error
		if faults, err = r.injectFaults(ctx, cluster, rand.New(rand.NewPCG(seed, 100))); err != nil {
			cancel(fmt.Errorf("faults: %w", err))
		}

		writers.Wait()
		c, err := r.dial(ctx)
		if err != nil {
			cancel(err)
			return
		}
		defer func() { _ = c.Close() }()

		// Creating /t/end signals that there are no more changes.
		for {
			_, err := c.Create(ctx, "/t/end", nil, ops.CreateOptions{})
			if err == nil || errors.Is(err, ops.ErrNodeExists) {
				return
			}
			if !ops.Transient(err) && !errors.Is(err, ops.ErrOutcomeUnknown) {
				cancel(err)
				return
			}
		}
	})

	rng := rand.New(rand.NewPCG(seed, 200))
	var log []watch.Event
	moves := 0
	for ended := false; !ended; {
		events, err := s.Next(ctx)
		if err != nil {
			t.Fatalf("Next: %v (cause: %v)", err, context.Cause(ctx))
		}
		for _, e := range events {
			ended = ended || (e.Kind == watch.Created && e.Path == "/t/end")
		}
		log = append(log, events...)

		if rng.IntN(100) == 0 {
			s.conn.Cut()
			moves++
		}
		if rng.IntN(20) == 0 {
			time.Sleep(time.Duration(rng.IntN(20)) * time.Millisecond)
		}
	}
	wg.Wait()

	references := strings.Split(servers, ",")
	if clustertest.Engine() != "embedded" {
		// Apache servers can diverge after a crash, and the watcher sees only its own server's tree.
		references = []string{s.conn.Server()}
	}
	for _, server := range references {
		r.checkCache(dial(t, server), s)
	}

	r.checkEvents(log, faults, moves)
}

// checkCache checks that the watcher's cache matches the tree on the servers.
func (r *recorder) checkCache(c *ops.Conn, s *testWatcher) {
	r.t.Helper()
	require.NoError(r.t, c.Sync(r.t.Context(), "/t"))
	top := must.Get(c.Walk(r.t.Context(), "/t", ops.WalkOptions{Stat: true}))(r.t)
	tree := map[string]ops.Stat{"/t": *top.Stat}
	for _, e := range top.Flat() {
		tree[e.Path] = *e.Stat
	}

	n := 0
	for z := range s.All() {
		n++
		is, ok := tree[z.Path]
		assert.True(r.t, ok, "cached znode %s must match the server", z.Path)
		assert.Equal(r.t, is.Mzxid, z.Stat.Mzxid, "cached znode %s must match the server: Mzxid", z.Path)
		assert.Equal(r.t, is.Czxid, z.Stat.Czxid, "cached znode %s must match the server: Czxid", z.Path)
		assert.Equal(r.t, is.Version, z.Stat.Version, "cached znode %s must match the server: Version", z.Path)
		assert.Equal(r.t, is.NumChildren, z.Stat.NumChildren, "cached znode %s must match the server: NumChildren", z.Path)
	}
	assert.Equal(r.t, len(tree), n, "number of cached znodes")
}

// checkEvents checks that the watcher reported each znode's versions in increasing order. A version that the test wrote
// may be missing only if an event says that changes were missed or combined.
func (r *recorder) checkEvents(log []watch.Event, faults, moves int) {
	byPath := make(map[string][]watch.Event)
	var gaps []watch.Event
	synthetic := 0
	for _, e := range log {
		if e.Kind == watch.Gap {
			gaps = append(gaps, e)
			continue
		}
		byPath[e.Path] = append(byPath[e.Path], e)
		if e.Synthetic {
			synthetic++
		}
	}

	inGap := func(zxid int64) bool {
		for _, g := range gaps {
			if g.After.Zxid < zxid && zxid <= g.Zxid {
				return true
			}
		}
		return false
	}

	all, reported, skips := 0, 0, 0
	for p, events := range byPath {
		var last version
		for _, e := range events {
			if e.Coalesced {
				skips++
			}
			if e.Stat.Czxid == 0 || (e.Kind != watch.Created && e.Kind != watch.Changed) {
				continue
			}
			now := version{e.Stat.Czxid, e.Stat.Version}
			if !last.before(now) {
				r.t.Errorf("%s: version %v was reported after %v, want increasing versions:\n%s", p, now, last, eventHistory(log, p))
			}
			last = now
		}
	}

	for p, versions := range r.written {
		for _, m := range versions {
			all++
			switch seen, marked := findVersion(byPath[p], m.version); {
			case seen:
				reported++
			case !marked && !inGap(m.mzxid) && !hasCoalescedChildEvent(byPath[ops.Parent(p)], m.mzxid):
				r.t.Errorf("%s: version %+v was skipped silently, want an event, a gap or a coalesced event", p, m)
			}
		}
	}

	r.t.Logf("%d versions written, %d events (%d synthetic), %d gaps, %d versions reported, %d coalesced events, %d faults, %d reconnects",
		all, len(log), synthetic, len(gaps), reported, skips, faults, moves)
}

// eventHistory formats events for a failure message. It includes the events for path and its parent, and every event
// that warns of missed changes.
func eventHistory(log []watch.Event, path string) string {
	var lines strings.Builder
	for i, e := range log {
		if e.Kind == watch.Gap || e.Path == path || e.Path == ops.Parent(path) {
			fmt.Fprintf(&lines, "%d: %s %s at %#x, created at %#x, version %d, synthetic %t\n", i, e.Kind, e.Path, e.Zxid, e.Stat.Czxid, e.Stat.Version, e.Synthetic)
		}
	}
	return lines.String()
}

// hasCoalescedChildEvent reports whether an event at or after zxid combines several changes to a list of children.
// On servers without persistent watches, such an event is the only evidence of a child that was created and quickly
// deleted.
func hasCoalescedChildEvent(events []watch.Event, zxid int64) bool {
	return slices.ContainsFunc(events, func(e watch.Event) bool { return e.Kind == watch.Children && e.Coalesced && e.Zxid >= zxid })
}

// findVersion searches a znode's events for version v. The result "reported" is true if an event has that version.
// Otherwise, "marked" is true if the event that skipped v says that it combines several changes.
func findVersion(events []watch.Event, v version) (reported, marked bool) {
	for _, e := range events {
		at := version{e.Stat.Czxid, e.Stat.Version}
		switch {
		case at == v && (e.Kind == watch.Created || e.Kind == watch.Changed):
			return true, false
		case e.Stat.Czxid == 0, e.Kind == watch.Deleted: // the version cannot be compared, because the event's Stat is missing or predates the deletion
			marked = marked || e.Coalesced
		case at.before(v):
			marked = false
		default:
			return false, marked || e.Coalesced
		}
	}
	return false, marked
}
