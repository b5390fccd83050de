package consensus_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// Log entries proposed by one node must be applied in the order of their proposal, even if that node is a follower.
func TestProposalsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, withLongTick)
	g.leader()

	const each = 300
	for k := range each {
		for i := range g.nodes {
			require.NoError(t, g.nodes[i].Propose(fmt.Appendf(nil, "%d/%03d", i, k)))
		}
	}
	g.waitForEntries(3 * each)

	for i := range g.nodes {
		var own []string
		for _, s := range g.machines[0].applied() {
			if strings.HasPrefix(s, fmt.Sprint(i, "/")) {
				own = append(own, s)
			}
		}
		assert.True(t, slices.IsSorted(own), "proposals of node %d were applied out of order: %v", i+1, own)
	}
}

func TestSendDeliversMessageOnlyToKnownPeer(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.leader()

	g.wait("the message arrives", func() bool {
		if err := g.nodes[0].Send(3, []byte("hello")); err != nil {
			return false
		}
		g.machines[2].mu.Lock()
		defer g.machines[2].mu.Unlock()
		return slices.Contains(g.machines[2].received, "1:hello")
	})

	assert.Error(t, g.nodes[0].Send(9, nil), "Send to an unknown node")
}

// When the leader stops, no applied log entry may be lost, and a follower's state machine must be notified of the
// leader change.
func TestStoppingLeaderLosesNoAppliedEntry(t *testing.T) {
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

		g.machines[other].mu.Lock()
		before := g.machines[other].changes
		g.machines[other].mu.Unlock()
		g.stop(lead)
		g.wait("the state machine is notified", func() bool {
			g.machines[other].mu.Lock()
			defer g.machines[other].mu.Unlock()
			return g.machines[other].changes > before
		})

		g.leader()
		g.put(other, fmt.Sprint("item ", n))
		n++

		g.restart(lead)
		g.waitForEntries(n)
	}
}

func TestEntriesSurviveRestartOfAllNodes(t *testing.T) {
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
			g.waitForEntries(130)
		}

		assert.NotZero(t, g.machines[0].restored, "snapshots restored at startup")
	}
}

// The leader must send a snapshot if it has discarded log entries that the follower needs.
func TestLaggingFollowerCatchesUpFromSnapshot(t *testing.T) {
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
	g.waitForEntries(500)
	assert.NotZero(t, g.machines[lag].restored, "snapshots restored by the lagging follower")
	g.put(lag, "more")
	g.waitForEntries(501)

	g.stop(lag) // the follower must be able to restart from the received snapshot
	g.restart(lag)
	g.put(lag, "again")
	g.waitForEntries(502)
}

// TestIdleNodeTrimsItsInMemoryLog checks that an idle node trims its in-memory log but keeps the newest entries for
// slightly lagging followers.
func TestIdleNodeTrimsItsInMemoryLog(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	g := newGroup(t, 3, nil)
	from := g.leader()

	const many, size = 200, 30 << 10
	for k := range many {
		g.put(from, fmt.Sprint(k)+strings.Repeat(" ", size))
	}

	for i, n := range g.nodes {
		g.wait("the in-memory log is below 2 MiB", func() bool { return n.LogBytes() < 2<<20 })
		assert.GreaterOrEqual(t, n.LogBytes(), size, "log bytes kept by node %d", i+1)
	}

	g.put(from, "more")
	g.waitForEntries(many + 1)
}

func TestBytesWrittenToSnapshotsGrowLinearlyWithLogSize(t *testing.T) {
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
	w := g.machines[0].written
	assert.GreaterOrEqual(t, w, logged/4, "total snapshot bytes for a log of %d bytes", logged)
	assert.LessOrEqual(t, w, 4*logged, "total snapshot bytes for a log of %d bytes", logged)
}

// A restarted follower may need a snapshot before the leader has a connection on which to send it. The leader must
// send the snapshot once it has connected to the follower.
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

	// The loop makes the leader try to send a snapshot while it has no connection to the follower. The leader tries
	// only if the follower is in the same Raft term, so the loop starts over after an election.
	for undisturbed := false; !undisturbed; {
		lead := g.leader()
		leader, late := g.nodes[lead], (lead+1)%3
		began := leader.Status()
		leaderChanged := func() bool { now := leader.Status(); return now.Leader != began.ID || now.Term != began.Term }

		put(lead, 1)
		g.waitForEntries(items) // now the follower has the term on disk
		g.stop(late)
		put(lead, 300)

		callLeader := func() {
			before := leader.Ticks()
			require.NoError(t, g.start(late, testport.Listen(t), "secret")) // the leader does not know this port
			g.wait("the leader receives a frame from the follower", func() bool { return leader.LastHeard(uint64(late+1)) > before })
			g.stop(late)
		}
		g.wait("the leader has a snapshot for the follower", func() bool { callLeader(); return leader.HasSnapshotForAFollower() || leaderChanged() })
		callLeader()
		undisturbed = !leaderChanged()

		g.restart(late)
		g.waitForEntries(items)
	}
}

// TestNodeLoadsPreviousSnapshotIfNewestIsCorrupt checks that a node falls back to the previous snapshot if the newest
// is corrupt, and fails to start if all are corrupt.
func TestNodeLoadsPreviousSnapshotIfNewestIsCorrupt(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, func(c *consensus.Config) { c.SnapshotCount = 10 })
	g.leader()

	files := func() []string {
		names := must.Get(filepath.Glob(filepath.Join(g.dirs[0], "snap", "*.snap")))(t)
		return names
	}
	corrupt := func(file string) {
		data := must.Get(os.ReadFile(file))(t)
		data[len(data)-1]++
		require.NoError(t, os.WriteFile(file, data, 0o600))
	}

	put := 0
	for ; put < 200 || len(files()) < 2; put++ {
		g.put(0, fmt.Sprint(put))
	}
	g.stop(0)
	names := files()
	assert.LessOrEqual(t, len(names), 3, "number of retained snapshots in %v", names)

	corrupt(names[len(names)-1])
	g.restart(0)
	g.leader()
	g.waitForEntries(put)

	g.stop(0)
	names = files() // corrupt every snapshot, because the node does not always load the newest one
	for _, name := range names {
		corrupt(name)
	}
	err := g.start(0, g.listen(0), "secret")
	require.Error(t, err, "start without an intact snapshot")
	assert.Regexp(t, "("+regexp.QuoteMeta(names[0])+"|"+regexp.QuoteMeta(names[1])+") is damaged", err.Error(), "start without an intact snapshot")
}

func TestNodeRecoversFromTornLastRecord(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.leader()
	g.put(0, "kept")
	g.stop(0)

	file := lastSegment(t, g.dirs[0])
	data := must.Get(os.ReadFile(file))(t)
	end := len(data)
	for end > 0 && data[end-1] == 0 {
		end--
	}
	require.NoError(t, os.Truncate(file, int64(end-3))) // cut into the last record

	g.restart(0)
	g.leader()
	g.put(0, "after")
	have := g.machines[0].applied()
	assert.Equal(t, "after", have[len(have)-1], "last applied entry")
}

func lastSegment(t *testing.T, dir string) string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "wal", "*.log"))
	require.NoError(t, err, "log segments in %s", dir)
	require.NotEmpty(t, names, "log segments in %s", dir)
	return names[len(names)-1]
}

func TestStartRejectsCorruptLog(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.leader()
	for k := range 50 {
		g.put(0, fmt.Sprint("a long enough item ", k))
	}
	g.stop(0)

	file := lastSegment(t, g.dirs[0])
	data := must.Get(os.ReadFile(file))(t)
	at := strings.Index(string(data), "a long enough item 20")
	data[at] ^= 0xff
	require.NoError(t, os.WriteFile(file, data, 0o600))

	err := g.start(0, g.listen(0), "secret")
	assert.ErrorContains(t, err, file+" is damaged at offset ", "start with a corrupt log")
}

func TestStartRejectsUnknownDataFormat(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.stop(0)

	file := filepath.Join(g.dirs[0], "VERSION")
	require.NoError(t, os.WriteFile(file, []byte("zooctl data 9\n"), 0o600))
	err := g.start(0, g.listen(0), "secret")
	require.Error(t, err, "start with an unknown data format")
	assert.ErrorContains(t, err, file, "start with an unknown data format")
	assert.ErrorContains(t, err, "zooctl data 9", "start with an unknown data format")

	require.NoError(t, os.Remove(file))
	l, err := net.Listen("tcp", g.addrs[0])
	require.NoError(t, err, "a failed start must release the port")
	err = g.start(0, l, "secret")
	assert.ErrorContains(t, err, file, "start without a VERSION file")
}

// A node must not start a new election while votes are being written to a slow disk. Repeated elections would raise
// the Raft term to about 100 in this test.
func TestSlowDiskDoesNotCauseRepeatedElections(t *testing.T) {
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
		assert.LessOrEqual(t, term, uint64(40), "term in a cluster of %d", n)
	}
}

func TestNodeUpgradesDataStoredInThePreviousOnDiskFormat(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 1, nil)
	g.put(0, "before")
	g.stop(0)

	file := filepath.Join(g.dirs[0], "VERSION")
	require.NoError(t, os.WriteFile(file, []byte("zooctl data 4\n"), 0o600))

	g.restart(0)
	g.put(0, "after")
	g.waitForEntries(2)

	now, err := os.ReadFile(file)
	require.NoError(t, err, "VERSION file after the upgrade")
	assert.Equal(t, "zooctl data 5\n", string(now), "VERSION file after the upgrade")
}

// A node must reject connections with the wrong secret or protocol, without disrupting the cluster.
func TestNodeRejectsPeerWithWrongSharedSecret(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	g := newGroup(t, 3, nil)
	lead := g.leader()
	g.stop((lead + 1) % 3)
	require.NoError(t, g.start((lead+1)%3, g.listen((lead+1)%3), "guessed"))

	for name, b := range map[string]string{
		"http":    "GET / HTTP/1.1\r\nHost: x\r\n\r\n" + strings.Repeat("x", 100),
		"garbage": strings.Repeat("\xff", 200),
		"replay":  "zooctl2\n\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x01" + strings.Repeat("c", 100),
	} {
		nc := must.Get(net.Dial("tcp", g.peers[lead].Addr))(t)
		_ = nc.SetDeadline(time.Now().Add(testwait.Timeout))
		must.Get(io.WriteString(nc, b))(t)
		_, err := io.ReadAll(nc)
		if err != nil {
			assert.ErrorContains(t, err, "reset", "the node must close or reset the connection (%s)", name)
		}
		nc.Close()
	}

	g.put((lead+2)%3, "still here")
	assert.Zero(t, g.nodes[(lead+1)%3].Status().Leader, "leader of the node with the wrong secret")
}

func BenchmarkOneAtATime(b *testing.B) { bench(b, 1) }
func Benchmark256AtATime(b *testing.B) { bench(b, 256) }

// bench measures how long a follower takes to propose and apply an entry.
func bench(b *testing.B, inFlight int) {
	g := newGroup(b, 3, nil)
	lead := g.leader()
	n := g.nodes[(lead+1)%3]
	l := g.machines[(lead+1)%3]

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

// The Raft tick is set to one hour, so no heartbeat occurs. The test passes only if the leader sends the missing
// entries as soon as the follower reconnects.
func TestFollowerCatchesUpBeforeTheNextHeartbeat(t *testing.T) {
	g := newGroup(t, 3, func(c *consensus.Config) { c.Tick = time.Hour })
	lead := g.leader()
	back := (lead + 1) % 3
	g.put(lead, "before")

	g.stop(back)
	g.put(lead, "meanwhile")

	g.restart(back)
	g.waitForEntries(2)
}
