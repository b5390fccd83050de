package consensus_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// chaosGroup applies random faults and membership changes to six nodes.
type chaosGroup struct {
	*group
	rnd    *rand.Rand
	target []int
	acked  []string
	n      int
	cut    int // index of the isolated node, or -1
	log    []string
}

// TestRandomMembershipChangesAndFaultsLoseNoEntries changes the membership while nodes are stopped, restarted and
// isolated. No applied entry may be lost, and no term may have two leaders.
func TestRandomMembershipChangesAndFaultsLoseNoEntries(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	seeds := []uint64{1, 2, 3}
	if s := os.Getenv("ZOOCTL_TEST_SEED"); s != "" {
		seed := must.Get(strconv.ParseUint(s, 10, 64))(t)
		seeds = []uint64{seed}
	}

	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := &chaosGroup{group: newGroup(t, 3, func(c *consensus.Config) { c.KeepBytes, c.SnapshotCount = 1<<10, 40 }), rnd: rand.New(rand.NewPCG(seed, 0)), target: []int{1, 2, 3}, cut: -1}
			for range 3 {
				c.join()
			}

			for range 60 {
				c.step()
			}
			c.settle()
			if t.Failed() {
				t.Logf("ZOOCTL_TEST_SEED=%d: %v", seed, c.log)
			}
		})
	}
}

func (c *chaosGroup) record(format string, args ...any) {
	c.log = append(c.log, fmt.Sprintf(format, args...))
}

// step injects one random fault or membership change, and then attempts three writes.
func (c *chaosGroup) step() {
	i := c.rnd.IntN(len(c.nodes))
	switch k := c.rnd.IntN(10); {
	case k < 3: // choose a new membership
		c.target = c.rnd.Perm(6)[:2+c.rnd.IntN(4)]
		for j := range c.target {
			if c.target[j]++; j > 1 && c.rnd.IntN(4) == 0 {
				c.target[j] = -c.target[j]
			}
		}
		slices.SortFunc(c.target, func(a, b int) int { return max(a, -a) - max(b, -b) })
		c.record("members %v", c.target)
		c.setTarget(c.peersByID(c.target...))
	case k < 6 && c.nodes[i] != nil && c.stoppedNodes() < 2:
		c.record("kill %d", i+1)
		c.stop(i)
	case k < 6 && c.nodes[i] == nil:
		c.record("start %d", i+1)
		c.restartWithTarget(i)
	case k < 7 && c.nodes[i] != nil && c.cut < 0:
		c.record("isolate %d", i+1)
		c.cut = i
		c.isolate(i)
	case k < 9:
		c.record("heal")
		c.cut = -1
		for _, n := range c.nodes {
			if n != nil {
				n.SetLinks(nil)
			}
		}
	case c.nodes[i] != nil:
		c.record("lead %d", i+1)
		_ = c.nodes[i].TransferLeader(c.t.Context(), uint64(i+1)) // the transfer may fail
	}

	for range 3 {
		c.tryWrite(c.rnd.IntN(len(c.nodes)))
	}
}

// stoppedNodes returns the number of stopped nodes.
func (c *chaosGroup) stoppedNodes() int {
	n := 0
	for _, node := range c.nodes {
		if node == nil {
			n++
		}
	}
	return n
}

// restartWithTarget restarts node i and tells it which members the cluster should have.
func (c *chaosGroup) restartWithTarget(i int) {
	c.restart(i)
	c.setTarget(c.peersByID(c.target...))
}

// rejoin restarts, with empty state, each node that was removed from the initial cluster before it received any log
// entry. Such a node must join the cluster as a new member.
func (c *chaosGroup) rejoin() {
	for i, n := range c.nodes {
		if !errors.Is(n.Err(), consensus.ErrNotFirst) {
			continue
		}
		c.stop(i)
		require.NoError(c.t, consensus.Discard(c.dirs[i], ""))
		c.joins[i] = true
		c.restartWithTarget(i)
	}
}

// tryWrite proposes an entry on node i, and records it as acknowledged if it is applied within 100 ms.
func (c *chaosGroup) tryWrite(i int) {
	n := c.nodes[i]
	if n == nil {
		return
	}

	c.n++
	item := fmt.Sprint("item ", c.n)
	if n.Propose([]byte(item)) != nil {
		return
	}

	for end := time.Now().Add(100 * time.Millisecond); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if slices.Contains(c.machines[i].applied(), item) {
			c.acked = append(c.acked, item)
			return
		}
	}
}

// settle removes all injected faults, waits for the last requested membership change, and checks that every member has
// all acknowledged log entries.
func (c *chaosGroup) settle() {
	for i, n := range c.nodes {
		if n == nil {
			c.restartWithTarget(i)
		} else {
			n.SetLinks(nil)
		}
	}

	want := c.peersByID(c.target...)
	c.wait(fmt.Sprintf("the members are %v (steps: %v)", c.target, c.log), func() bool {
		c.rejoin()
		for _, p := range want {
			if n := c.nodes[p.ID-1]; !slices.Equal(n.Members(), want) || n.Status().Leader == 0 {
				return false
			}
		}
		return true
	})

	last := int(want[0].ID) - 1
	seenChanges := -1
	c.wait("the final entry is applied", func() bool {
		if n := c.machines[last].statusChanges(); n != seenChanges { // propose again after a status change, which may have dropped the proposal
			seenChanges = n
			_ = c.nodes[last].Propose([]byte("the end"))
		}
		return slices.Contains(c.machines[last].applied(), "the end")
	})

	for _, p := range want {
		l := c.machines[p.ID-1]
		c.wait("every member has the final entry", func() bool { return slices.Contains(l.applied(), "the end") })
		have := make(map[string]bool)
		for _, s := range l.applied() {
			have[s] = true
		}
		for _, s := range c.acked {
			assert.True(c.t, have[s], "server %d has lost the applied entry %q", p.ID, s)
		}
	}

	c.t.Logf("%d of %d writes were applied in time", len(c.acked), c.n)
	c.checkOneLeaderPerTerm()
}

func (c *chaosGroup) checkOneLeaderPerTerm() {
	leaders := make(map[uint64]uint64)
	for _, st := range c.history.all() {
		if st.Role != "leader" {
			continue
		}
		other, ok := leaders[st.Term]
		if ok {
			assert.Equal(c.t, st.ID, other, "leader of term %d", st.Term)
		}
		leaders[st.Term] = st.ID
	}
}
