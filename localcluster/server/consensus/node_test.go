package consensus_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server/consensus"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestProposalsKeepTheirOrder: the proposals of each node are applied in their order, also those of followers.
func TestProposalsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.leader()
	const each = 300
	for k := range each {
		for i := range g.nodes {
			if err := g.nodes[i].Propose(fmt.Appendf(nil, "%d/%03d", i, k)); err != nil {
				t.Fatal(err)
			}
		}
	}
	g.same(3 * each)
	for i := range g.nodes {
		var own []string
		for _, s := range g.lists[0].have() {
			if strings.HasPrefix(s, fmt.Sprint(i, "/")) {
				own = append(own, s)
			}
		}
		if !slices.IsSorted(own) {
			t.Errorf("proposals of node %d changed their order", i+1)
		}
	}
}

func TestSend(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.leader()
	g.wait("a message", func() bool {
		if err := g.nodes[0].Send(3, []byte("hello")); err != nil {
			return false
		}
		g.lists[2].mu.Lock()
		defer g.lists[2].mu.Unlock()
		return slices.Contains(g.lists[2].received, "1:hello")
	})
	if err := g.nodes[0].Send(9, nil); err == nil {
		t.Error("a message to nobody was taken")
	}
}

// TestAppliedEntriesOutliveTheLeader: applied entries survive the end of the leader, and the machines of the other
// nodes learn of it.
func TestAppliedEntriesOutliveTheLeader(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	n := 0
	for range 3 {
		lead := g.leader()
		other := (lead + 1) % 3
		for range 20 {
			g.put(other, fmt.Sprint("item ", n))
			n++
		}
		g.lists[other].mu.Lock()
		before := g.lists[other].changes
		g.lists[other].mu.Unlock()
		g.stop(lead)
		g.wait("word of it", func() bool {
			g.lists[other].mu.Lock()
			defer g.lists[other].mu.Unlock()
			return g.lists[other].changes > before
		})
		g.leader()
		g.put(other, fmt.Sprint("item ", n))
		n++
		g.restart(lead)
		g.same(n)
	}
}

func TestRestartOfAll(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, size := range []int{1, 3} {
		g := newGroup(t, size, func(c *consensus.Config) { c.SnapshotCount = 50 })
		g.leader()
		for k := range 130 {
			g.put(k%size, fmt.Sprint(k))
		}
		for range 2 {
			for i := range g.nodes {
				g.stop(i)
			}
			for i := range g.nodes {
				g.restart(i)
			}
			g.leader()
			g.same(130)
		}
		if g.lists[0].restored == 0 {
			t.Error("no snapshot was used")
		}
	}
}

// TestLaggingFollower: a follower that needs entries which are not in the log any more gets a snapshot.
func TestLaggingFollower(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	g := newGroup(t, 3, func(c *consensus.Config) { c.KeepBytes = 1 << 10; c.SnapshotCount = 1000 })
	lead := g.leader()
	lag, other := (lead+1)%3, (lead+2)%3
	g.stop(lag)
	for k := range 500 {
		g.put(other, fmt.Sprint(k))
	}
	g.restart(lag)
	g.same(500)
	if g.lists[lag].restored == 0 {
		t.Error("no snapshot was sent")
	}
	g.put(lag, "more")
	g.same(501)
	g.stop(lag) // its log begins with what the leader sent
	g.restart(lag)
	g.put(lag, "again")
	g.same(502)
}

// TestIdleLogShrinks: the log in memory shrinks when no entries are added. A follower that missed only the last
// ones still gets them from the log.
func TestIdleLogShrinks(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	g := newGroup(t, 3, nil)
	from := g.leader()
	const many, size = 200, 30 << 10
	for k := range many {
		g.put(from, fmt.Sprint(k)+strings.Repeat(" ", size))
	}
	for i, n := range g.nodes {
		g.wait("a small log", func() bool { return n.LogBytes() < 2<<20 })
		if n.LogBytes() < size {
			t.Errorf("node %d keeps %d bytes", i+1, n.LogBytes())
		}
	}
	g.put(from, "more")
	g.same(many + 1)
}

// TestSnapshotsCostWithTheLog: the size of all snapshots together is at most a few times that of the log.
func TestSnapshotsCostWithTheLog(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const limit, size, count = 16 << 10, 4 << 10, 500
	g := newGroup(t, 1, func(c *consensus.Config) { c.SnapshotBytes = limit })
	g.leader()
	for i := range count {
		g.put(0, fmt.Sprintf("%0*d", size, i))
	}
	g.stop(0) // waits for a snapshot that is being written
	logged := size * count
	if w := g.lists[0].written; w < logged/4 || w > 4*logged {
		t.Errorf("%d bytes were logged, and %d written as snapshots", logged, w)
	}
}

// TestSnapshotThatCouldNotBeSentIsSentLater: a restarted follower may reach its leader before the leader reaches it.
func TestSnapshotThatCouldNotBeSentIsSentLater(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	g := newGroup(t, 3, func(c *consensus.Config) { c.KeepBytes = 1 << 10 })
	items := 0
	put := func(i, n int) {
		for range n {
			g.put(i, fmt.Sprint(items))
			items++
		}
	}
	// A leader ignores a follower of an earlier term until it reaches it. So after an election the scene begins anew.
	for undisturbed := false; !undisturbed; {
		lead := g.leader()
		leader, late := g.nodes[lead], (lead+1)%3
		began := leader.Status()
		isOver := func() bool { now := leader.Status(); return now.Leader != began.ID || now.Term != began.Term }
		put(lead, 1)
		g.same(items) // now the follower has the term on disk
		g.stop(late)
		put(lead, 300)
		callLeader := func() {
			before := leader.Ticks()
			if err := g.start(late, wiretest.Listen(t), "secret"); err != nil { // the leader does not know this port
				t.Fatal(err)
			}
			g.wait("the leader to hear the follower", func() bool { return leader.LastHeard(uint64(late+1)) > before })
			g.stop(late)
		}
		g.wait("a snapshot for the follower", func() bool { callLeader(); return leader.HasSnapshotForAFollower() || isOver() })
		callLeader()
		undisturbed = !isOver()
		g.restart(late)
		g.same(items)
	}
}

// TestDamagedSnapshot: if the last snapshot is damaged, the node starts from the one before it. If both are, it
// refuses to start.
func TestDamagedSnapshot(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, func(c *consensus.Config) { c.SnapshotCount = 10 })
	g.leader()
	files := func() []string {
		names, err := filepath.Glob(filepath.Join(g.dirs[0], "snap", "*.snap"))
		if err != nil {
			t.Fatal(err)
		}
		return names
	}
	spoil := func(file string) {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		data[len(data)-1]++
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	put := 0
	for ; put < 200 || len(files()) < 2; put++ {
		g.put(0, fmt.Sprint(put))
	}
	g.stop(0)
	names := files()
	if len(names) > 3 {
		t.Errorf("old snapshots stay: %v", names)
	}
	spoil(names[len(names)-1])
	g.restart(0)
	g.leader()
	g.same(put)
	g.stop(0)
	names = files() // the newest may have no mark yet, and does not count then
	for _, name := range names {
		spoil(name)
	}
	if err := g.start(0, g.listen(0), "secret"); err == nil || (!strings.Contains(err.Error(), names[0]+" is damaged") && !strings.Contains(err.Error(), names[1]+" is damaged")) {
		t.Errorf("without a snapshot: %v", err)
	}
}

func TestTornTail(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.leader()
	g.put(0, "kept")
	g.stop(0)
	file := lastSegment(t, g.dirs[0])
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	end := len(data)
	for end > 0 && data[end-1] == 0 {
		end--
	}
	if err := os.Truncate(file, int64(end-3)); err != nil { // in the last record
		t.Fatal(err)
	}
	g.restart(0)
	g.leader()
	g.put(0, "after")
	if have := g.lists[0].have(); have[len(have)-1] != "after" {
		t.Errorf("%v", have)
	}
}

func lastSegment(t *testing.T, dir string) string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "wal", "*.log"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no log: %v", err)
	}
	return names[len(names)-1]
}

func TestDamagedMiddleIsRefused(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.leader()
	for k := range 50 {
		g.put(0, fmt.Sprint("a long enough item ", k))
	}
	g.stop(0)
	file := lastSegment(t, g.dirs[0])
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	at := strings.Index(string(data), "a long enough item 20")
	data[at] ^= 0xff
	if err := os.WriteFile(file, data, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := g.start(0, g.listen(0), "secret"); err == nil || !strings.Contains(err.Error(), file+" is damaged at offset ") {
		t.Errorf("a damaged log: %v", err)
	}
}

func TestOtherFormatIsRefused(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.stop(0)
	file := filepath.Join(g.dirs[0], "VERSION")
	if err := os.WriteFile(file, []byte("zooctl data 9\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := g.start(0, g.listen(0), "secret"); err == nil || !strings.Contains(err.Error(), file) || !strings.Contains(err.Error(), "zooctl data 9") {
		t.Errorf("another format: %v", err)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", g.addrs[0])
	if err != nil {
		t.Fatalf("a node that has not started keeps its port: %v", err)
	}
	if err := g.start(0, l, "secret"); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("no format: %v", err)
	}
}

// TestSlowDiskElects: no node starts another election while the votes of the last one are being written. Otherwise
// there would be a hundred terms.
func TestSlowDiskElects(t *testing.T) {
	t.Parallel()
	slow := func(*os.File) error {
		time.Sleep(20 * time.Millisecond)
		return nil
	}
	for _, n := range []int{1, 3} {
		g := newGroup(t, n, func(c *consensus.Config) { c.Tick = 0; c.SetSync(slow) })
		lead := g.leader()
		g.put(lead, "before")
		if n > 1 {
			g.stop(lead)
			lead = g.leader()
		}
		term := g.nodes[lead].Status().Term
		if t.Logf("%d nodes: term %d", n, term); term > 40 {
			t.Errorf("%d nodes came to term %d", n, term)
		}
	}
}

// TestFormatBeforeIsTakenOver: data of the previous format is kept, and then has the present one.
func TestFormatBeforeIsTakenOver(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.put(0, "before")
	g.stop(0)
	file := filepath.Join(g.dirs[0], "VERSION")
	if err := os.WriteFile(file, []byte("zooctl data 4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	g.restart(0)
	g.put(0, "after")
	g.same(2)
	if now, err := os.ReadFile(file); err != nil || string(now) != "zooctl data 5\n" {
		t.Errorf("%q, %v", now, err)
	}
}

// TestPeersWithoutTheSecretAreShutOut: a peer without the secret, or with another protocol, is refused, and the
// ensemble goes on.
func TestPeersWithoutTheSecretAreShutOut(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	g.stop((lead + 1) % 3)
	if err := g.start((lead+1)%3, g.listen((lead+1)%3), "guessed"); err != nil {
		t.Fatal(err)
	}
	for name, b := range map[string]string{
		"http":    "GET / HTTP/1.1\r\nHost: x\r\n\r\n" + strings.Repeat("x", 100),
		"garbage": strings.Repeat("\xff", 200),
		"replay":  "zooctl2\n\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x01" + strings.Repeat("c", 100),
	} {
		nc, err := net.Dial("tcp", g.peers[lead].Addr)
		if err != nil {
			t.Fatal(err)
		}
		_ = nc.SetDeadline(time.Now().Add(patience))
		if _, err := io.WriteString(nc, b); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(nc); err != nil && !strings.Contains(err.Error(), "reset") {
			t.Errorf("%s: the connection was not ended: %v", name, err)
		}
		nc.Close()
	}
	g.put((lead+2)%3, "still here")
	if st := g.nodes[(lead+1)%3].Status(); st.Leader != 0 {
		t.Errorf("a server with another secret follows %d", st.Leader)
	}
}

func BenchmarkOneAtATime(b *testing.B) { bench(b, 1) }
func Benchmark256AtATime(b *testing.B) { bench(b, 256) }

// bench measures the time from a proposal to its application, on a follower.
func bench(b *testing.B, inFlight int) {
	g := newGroup(b, 3, nil)
	lead := g.leader()
	n := g.nodes[(lead+1)%3]
	l := g.lists[(lead+1)%3]
	b.ResetTimer()
	for done := 0; done < b.N; {
		k := min(inFlight, b.N-done)
		for range k {
			if err := n.Propose(make([]byte, 150)); err != nil {
				b.Fatal(err)
			}
		}
		done += k
		for {
			l.mu.Lock()
			have := len(l.items)
			l.mu.Unlock()
			if have >= done {
				break
			}
			time.Sleep(10 * time.Microsecond)
		}
	}
}

// TestFollowerCatchesUpBeforeTheNextHeartbeat: a follower that is connected again gets the missing entries at
// once.
func TestFollowerCatchesUpBeforeTheNextHeartbeat(t *testing.T) {
	g := newGroup(t, 3, func(c *consensus.Config) { c.Tick = time.Hour })
	lead := g.leader()
	back := (lead + 1) % 3
	g.put(lead, "before")
	g.stop(back)
	g.put(lead, "meanwhile")
	g.restart(back)
	g.same(2)
}
