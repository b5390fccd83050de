package consensus_test

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// withLongTick raises the election timeout to 5 s, for tests that an unplanned election would break.
func withLongTick(c *consensus.Config) { c.Tick = 200 * time.Millisecond }

// listMachine is a state machine that appends each payload to a list.
type listMachine struct {
	mu       sync.Mutex
	items    []string
	term     uint64 // term of the last applied entry
	restored int
	changes  int
	history  *history
	received []string
	written  int // total size of the snapshots, in bytes

	members     []consensus.Peer
	target      []consensus.Peer // the requested membership
	unreachable int
}

func (l *listMachine) Apply(e consensus.Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.term = e.Term
	for _, p := range e.Payloads {
		l.items = append(l.items, string(p))
	}
}

func (l *listMachine) Snapshot() func(io.Writer) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	items := slices.Clone(l.items)

	return func(w io.Writer) error {
		for _, s := range items {
			l.mu.Lock()
			l.written += 4 + len(s)
			l.mu.Unlock()

			if err := binary.Write(w, binary.BigEndian, uint32(len(s))); err != nil {
				return err
			}
			if _, err := io.WriteString(w, s); err != nil {
				return err
			}
		}
		return nil
	}
}

func (l *listMachine) Restore(r io.Reader) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.items = nil
	l.restored++

	br := bufio.NewReader(r)
	for {
		var n uint32
		if err := binary.Read(br, binary.BigEndian, &n); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}

		b := make([]byte, n)
		if _, err := io.ReadFull(br, b); err != nil {
			return err
		}
		l.items = append(l.items, string(b))
	}
}

func (l *listMachine) Receive(from uint64, msg []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.received = append(l.received, fmt.Sprintf("%d:%s", from, msg))
}

func (l *listMachine) Changed(st consensus.Status) {
	l.history.add(st)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changes++
}

func (l *listMachine) statusChanges() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changes
}

func (l *listMachine) Members(e consensus.Entry, members []consensus.Peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.members = members
}

func (l *listMachine) Target() []consensus.Peer {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.target
}

func (l *listMachine) Unreachable([]consensus.Peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unreachable++
}

func (l *listMachine) applied() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.items)
}

// history records every status change of the nodes in a test Raft cluster.
type history struct {
	mu       sync.Mutex
	statuses []consensus.Status
}

func (h *history) add(st consensus.Status) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.statuses = append(h.statuses, st)
}

func (h *history) all() []consensus.Status {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.statuses)
}

// group is a Raft cluster that runs in the test process.
type group struct {
	t         testing.TB
	peers     []consensus.Peer // the initial members
	addrs     []string
	joins     []bool
	history   history
	dirs      []string
	nodes     []*consensus.Node
	machines  []*listMachine
	configure func(*consensus.Config)
}

func newGroup(t testing.TB, n int, configure func(*consensus.Config)) *group {
	g := &group{t: t, nodes: make([]*consensus.Node, n), machines: make([]*listMachine, n), configure: configure}
	var ls []net.Listener
	for i := range n {
		l := testport.Listen(t)
		ls = append(ls, l)
		g.dirs = append(g.dirs, filepath.Join(t.TempDir(), "data"))
		g.peers = append(g.peers, consensus.Peer{ID: uint64(i + 1), Addr: l.Addr().String()})
		g.addrs = append(g.addrs, l.Addr().String())
		g.joins = append(g.joins, false)
	}

	t.Cleanup(func() {
		for i := range g.nodes {
			g.stop(i)
		}
	})

	for i, l := range ls {
		require.NoError(t, g.start(i, l, "secret"))
	}
	return g
}

func (g *group) start(i int, l net.Listener, secret string) error {
	g.machines[i] = &listMachine{history: &g.history}
	cfg := consensus.Config{ID: uint64(i + 1), Peers: g.peers, Dir: g.dirs[i], Listener: l, Secret: []byte(secret), Machine: g.machines[i], Join: g.joins[i],
		Tick: 20 * time.Millisecond}
	cfg.OnMessage = g.logger(i)
	if g.configure != nil {
		g.configure(&cfg)
	}

	n, err := consensus.Start(cfg)
	if err == nil {
		g.nodes[i] = n
	}
	return err
}

func (g *group) listen(i int) net.Listener {
	var l net.Listener
	g.wait("the port is free", func() bool {
		var err error
		l, err = net.Listen("tcp", g.addrs[i])
		return err == nil
	})
	return l
}

// unusedAddr returns an address that is reserved for this test and refuses connections.
func unusedAddr(t testing.TB) string {
	l := testport.Listen(t)
	defer l.Close()
	return l.Addr().String()
}

func (g *group) restart(i int) {
	g.t.Helper()
	require.NoError(g.t, g.start(i, g.listen(i), "secret"))
}

func (g *group) stop(i int) {
	if n := g.nodes[i]; n != nil {
		g.nodes[i] = nil
		assert.NoError(g.t, n.Stop(), "stop node %d", i+1)
	}
}

func (g *group) wait(condition string, ok func() bool) {
	g.t.Helper()
	testwait.Until(g.t, condition, ok)
}

// leader waits until all running nodes agree on a leader, and returns its index.
func (g *group) leader() int {
	g.t.Helper()
	var id uint64
	g.wait("all nodes agree on a leader", func() bool {
		id = 0
		for _, n := range g.nodes {
			if n == nil {
				continue
			}
			st := n.Status()
			if st.Leader == 0 || (id != 0 && st.Leader != id) || g.nodes[st.Leader-1] == nil {
				return false
			}
			id = st.Leader
		}
		return true
	})
	return int(id) - 1
}

// put proposes the Raft entry s on node i, and waits until that node has applied the entry. It retries if the Raft term
// changes first, because an election can discard the proposal.
func (g *group) put(i int, s string) {
	g.t.Helper()
	for applied := false; !applied; {
		g.wait("the proposal is accepted", func() bool { return g.nodes[i].Propose([]byte(s)) == nil })
		term := g.nodes[i].Status().Term
		g.wait("the proposal is applied", func() bool {
			l := g.machines[i]
			l.mu.Lock()
			defer l.mu.Unlock()
			applied = slices.Contains(l.items, s)
			return applied || l.term > term
		})
	}
}

// waitForEntries waits until all running nodes have applied the same n entries.
func (g *group) waitForEntries(n int) {
	g.t.Helper()
	g.wait(fmt.Sprintf("every node has %d entries", n), func() bool {
		var first []string
		for i, nd := range g.nodes {
			if nd == nil {
				continue
			}
			have := g.machines[i].applied()
			if len(have) != n {
				return false
			}
			if first == nil {
				first = have
			} else if !slices.Equal(first, have) {
				g.t.Fatalf("node %d applied %.40q, want %.40q", i+1, have, first)
			}
		}
		return true
	})
}

// logger returns a function that prints the log of node i, or nil unless ZOOCTL_TEST_LOG is set.
func (g *group) logger(i int) func(string) {
	if os.Getenv("ZOOCTL_TEST_LOG") == "" {
		return nil
	}
	return func(line string) {
		fmt.Fprintf(os.Stderr, "%s node %d: %s\n", time.Now().Format("05.000"), i+1, line)
	}
}
