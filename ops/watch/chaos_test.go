package watch_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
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
	"github.com/zooctl/zooctl/ops/watch"
)

func setting(t *testing.T, name string, usual int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return usual
	}
	return check[int](t)(strconv.Atoi(text))
}

// version is one state of a znode: which of its lives, and which version in it.
type version struct {
	czxid int64
	n     int32
}

func (v version) before(w version) bool {
	return v.czxid < w.czxid || (v.czxid == w.czxid && v.n < w.n)
}

// made is a version and the transaction that made it.
type made struct {
	version

	mzxid int64
}

// recorder changes a subtree and keeps what it has made. Each znode has one writer, which
// after a write of unknown outcome looks what became of it.
type recorder struct {
	t       *testing.T
	servers string
	left    atomic.Int64 // changes to make
	calm    int64        // changes to make between two faults

	mu   sync.Mutex
	made map[string][]made
}

// subtree is how many znodes there can be, below twenty parents.
const subtree = 1000

func path(i int) string {
	if i < 20 {
		return fmt.Sprintf("/t/%d", i)
	}
	return fmt.Sprintf("/t/%d/%d", i%20, i)
}

func (r *recorder) note(path string, s ops.Stat) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := made{version{s.Czxid, s.Version}, s.Mzxid}
	if all := r.made[path]; len(all) == 0 || all[len(all)-1].before(m.version) {
		r.made[path] = append(all, m)
	}
}

// write makes changes to every writers-th znode until there are enough.
func (r *recorder) write(ctx context.Context, first, writers int, rng *rand.Rand) error {
	c, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	for r.left.Add(-1) >= 0 {
		p := path(first + writers*rng.IntN(subtree/writers))
		for {
			err := r.change(ctx, c, p, rng)
			if err == nil {
				break
			}
			if c.Err() != nil { // the session has expired: a machine may be that busy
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
	return ops.Dial(ctx, ops.Config{Servers: strings.Split(r.servers, ","), SessionTimeout: 30 * time.Second, ConnectTimeout: patience})
}

// change changes a znode, or makes it, or sometimes deletes it.
func (r *recorder) change(ctx context.Context, c *ops.Conn, p string, rng *rand.Rand) error {
	if up := ops.Parent(p); up != "/t" && rng.IntN(300) == 0 { // which has the same writer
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
			return r.change(ctx, c, ops.Parent(p), rng) // which has the same writer
		}
		if err == nil || errors.Is(err, ops.ErrNodeExists) {
			s, err = c.Stat(ctx, p) // its only writer is here
		}
	}
	if err == nil {
		r.note(p, s)
	}
	return err
}

// harm kills, pauses and cuts off servers until the changes are made, and returns how often.
func (r *recorder) harm(ctx context.Context, cluster *localcluster.Cluster, rng *rand.Rand) (int, error) {
	cut := func(ctx context.Context, nodes []string) (localcluster.Status, error) {
		return cluster.Isolate(ctx, nodes, localcluster.CutOptions{OneWay: rng.IntN(3) == 0})
	}
	acts := []func(context.Context, []string) (localcluster.Status, error){cluster.Kill, cluster.Pause, cut}
	if clustertest.Engine() != "embedded" {
		acts = acts[:2] // the links of others cannot be cut
	}
	faults := 0
	for next := r.left.Load() - r.calm; r.left.Load() > 0 && ctx.Err() == nil; time.Sleep(time.Millisecond) {
		if r.left.Load() > next {
			continue
		}
		whom := []string{"1", "2", "3", "leader", "1", "2", "3", "majority"}[rng.IntN(8)]
		if _, err := acts[rng.IntN(len(acts))](ctx, []string{whom}); err != nil && !errors.Is(err, localcluster.ErrNoNode) {
			return faults, err
		}
		faults++
		time.Sleep(time.Duration(rng.IntN(600)) * time.Millisecond)
		if err := mend(ctx, cluster); err != nil {
			return faults, err
		}
		next = r.left.Load() - r.calm
	}
	return faults, nil
}

// mend has all servers run and reach each other. On a busy machine that may take longer than
// the launcher waits.
func mend(ctx context.Context, cluster *localcluster.Cluster) error {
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

// TestTailUnderChaos changes a subtree of a thousand znodes while servers are killed,
// paused and cut off, and while the watch is moved between them and is slow at times.
// In the end its mirror is the tree, no version was told after a later one, and every
// version that was not told lies in a gap that was reported or before an event that says
// so. WATCH_CHANGES and WATCH_SEED make it longer and another.
func TestTailUnderChaos(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()
	usual := 2000
	if clustertest.Engine() != "embedded" {
		usual = 500 // its servers take seconds to come back
	}
	changes, seed := setting(t, "WATCH_CHANGES", usual), uint64(setting(t, "WATCH_SEED", 1))
	t.Logf("%d changes, seed %d", changes, seed)
	cluster, servers := clustertest.Cluster(t, 3)
	c := dial(t, servers)
	check[string](t)(c.Create(t.Context(), "/t", nil, ops.CreateOptions{}))
	r := &recorder{t: t, servers: servers, made: make(map[string][]made)}
	r.left.Store(int64(changes))
	r.calm = int64(max(200, changes/100))
	s := open(t, servers, watch.Options{Paths: []string{"/t"}, Recursive: true})

	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	var wg, writers sync.WaitGroup
	const parties = 10 // a divisor of the number of parents: a parent has the writer of its children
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
		if faults, err = r.harm(ctx, cluster, rand.New(rand.NewPCG(seed, 100))); err != nil {
			cancel(fmt.Errorf("faults: %w", err))
		}
		writers.Wait()
		c, err := r.dial(ctx)
		if err != nil {
			cancel(err)
			return
		}
		defer func() { _ = c.Close() }()
		// The last change tells the watch that it has seen all.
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
			t.Fatalf("%v: %v", err, context.Cause(ctx))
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
	r.compare(dial(t, servers), s)
	r.examine(log, faults, moves)
}

// compare holds the mirror against the tree.
func (r *recorder) compare(c *ops.Conn, s *subject) {
	r.t.Helper()
	if err := c.Sync(r.t.Context(), "/t"); err != nil {
		r.t.Fatal(err)
	}
	top := check[*ops.Entry](r.t)(c.Walk(r.t.Context(), "/t", ops.WalkOptions{Stat: true}))
	tree := map[string]ops.Stat{"/t": *top.Stat}
	for _, e := range top.Flat() {
		tree[e.Path] = *e.Stat
	}
	n := 0
	for z := range s.All() {
		n++
		is, ok := tree[z.Path]
		if !ok || is.Mzxid != z.Stat.Mzxid || is.Czxid != z.Stat.Czxid || is.Version != z.Stat.Version || is.NumChildren != z.Stat.NumChildren {
			r.t.Errorf("%s is %+v in the mirror, %+v in the tree", z.Path, z.Stat, is)
		}
	}
	if n != len(tree) {
		r.t.Errorf("%d znodes in the mirror, %d in the tree", n, len(tree))
	}
}

// examine checks what was told against what was made.
func (r *recorder) examine(log []watch.Event, faults, moves int) {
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
	all, told, skips := 0, 0, 0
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
				r.t.Errorf("%s: version %v was told after %v:\n%s", p, now, last, story(log, p))
			}
			last = now
		}
	}
	for p, versions := range r.made {
		for _, m := range versions {
			all++
			switch seen, marked := find(byPath[p], m.version); {
			case seen:
				told++
			case !marked && !inGap(m.mzxid) && !listed(byPath[ops.Parent(p)], m.mzxid):
				r.t.Errorf("%s: version %+v was neither told nor admitted to be missing", p, m)
			}
		}
	}
	r.t.Logf("%d versions made, %d events, %d of them synthetic, %d gaps, %d versions told, %d events that skip; %d faults, %d moves",
		all, len(log), synthetic, len(gaps), told, skips, faults, moves)
}

// story returns the gaps, and the events of a znode and its parent.
func story(log []watch.Event, path string) string {
	var lines strings.Builder
	for i, e := range log {
		if e.Kind == watch.Gap || e.Path == path || e.Path == ops.Parent(path) {
			fmt.Fprintf(&lines, "%d: %s %s at %#x, created at %#x, version %d, synthetic %t\n", i, e.Kind, e.Path, e.Zxid, e.Stat.Czxid, e.Stat.Version, e.Synthetic)
		}
	}
	return lines.String()
}

// listed reports whether the events of a parent say that steps are missing in its list of
// children. That is where servers without addWatch show a znode that was gone at once.
func listed(events []watch.Event, zxid int64) bool {
	return slices.ContainsFunc(events, func(e watch.Event) bool { return e.Kind == watch.Children && e.Coalesced && e.Zxid >= zxid })
}

// find looks for a version among the events of its znode: was it told, or does an event
// between those around it say that steps are missing?
func find(events []watch.Event, v version) (told, marked bool) {
	for _, e := range events {
		at := version{e.Stat.Czxid, e.Stat.Version}
		switch {
		case at == v && (e.Kind == watch.Created || e.Kind == watch.Changed):
			return true, false
		case e.Stat.Czxid == 0, e.Kind == watch.Deleted: // it tells of what was seen before, or of what never was
			marked = marked || e.Coalesced
		case at.before(v):
			marked = false
		default:
			return false, marked || e.Coalesced
		}
	}
	return false, marked
}
