package consensus_test

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// failingDisk simulates a disk on which a test can make one fsync fail. Later fsync calls succeed, as they do when the
// kernel has dropped the pages that it could not write.
type failingDisk struct {
	mu            sync.Mutex
	bad, failed   bool
	after, synced int // after counts the fsync calls since the failure; synced counts all fsync calls
}

var errDisk = errors.New("input/output error")

func (d *failingDisk) sync(f *os.File) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.synced++
	if d.failed {
		d.after++
	}
	if d.bad && !d.failed {
		d.failed = true
		return errDisk
	}
	return f.Sync()
}

func (d *failingDisk) failNextSync() {
	d.mu.Lock()
	d.bad = true
	d.mu.Unlock()
}

// TestNodeStopsWhenTheDiskFails checks that a node stops after a failed fsync instead of retrying, because the disk's
// contents are unknown. It must not apply the failed entry or lose earlier ones.
func TestNodeStopsWhenTheDiskFails(t *testing.T) {
	t.Parallel()
	d := &failingDisk{}
	g := newGroup(t, 1, func(c *consensus.Config) { c.SetSync(d.sync) })
	g.leader()
	for k := range 10 {
		g.put(0, fmt.Sprint(k))
	}

	d.failNextSync()
	for range 3 {
		_ = g.nodes[0].Propose([]byte("lost")) // Propose fails once the node has stopped
	}
	select {
	case <-g.nodes[0].Failed():
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting for the node to stop")
	}

	err := g.nodes[0].Err()
	require.ErrorIs(t, err, errDisk, "error that stopped the node")
	assert.ErrorContains(t, err, g.dirs[0], "error that stopped the node")
	assert.ErrorIs(t, g.nodes[0].Propose([]byte("late")), consensus.ErrStopped, "Propose after the disk failure")
	assert.NotContains(t, g.machines[0].applied(), "lost", "applied entries after the disk failure")

	g.stop(0)
	assert.LessOrEqual(t, d.after, 0, "fsync calls after the failure")

	g.configure = nil
	g.restart(0)
	g.leader()
	have := g.machines[0].applied()
	require.GreaterOrEqual(t, len(have), 10, "applied entries after a restart")
	assert.Equal(t, "9", have[9], "applied entries after a restart")
	g.put(0, "after")
}

// TestLeaderDiskFailureLosesNoEntries checks that the other nodes elect a new leader and keep all applied entries.
func TestLeaderDiskFailureLosesNoEntries(t *testing.T) {
	t.Parallel()
	disks := []*failingDisk{{}, {}, {}}
	g := newGroup(t, 3, func(c *consensus.Config) { c.SetSync(disks[c.ID-1].sync) })
	for round := range 3 {
		lead := g.leader()
		other := (lead + 1) % 3
		g.put(other, fmt.Sprint("before ", round))

		disks[lead].failNextSync()
		_ = g.nodes[lead].Propose([]byte("in between"))
		g.wait("the node stops", func() bool { return g.nodes[lead].Err() != nil })

		had := g.machines[lead].applied()
		g.stop(lead)

		g.leaderOf(other, (lead+2)%3)
		g.put(other, fmt.Sprint("after ", round))
		now := g.machines[other].applied()
		for _, s := range had {
			assert.Contains(t, now, s, "applied entries after the election")
		}

		disks[lead] = &failingDisk{}
		g.restart(lead)
		g.leader()
	}
}
