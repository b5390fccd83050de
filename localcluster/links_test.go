package localcluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// serversExcept returns the addresses of all servers except the one at index i.
func serversExcept(st localcluster.Status, i int) []string {
	return slices.Concat(st.Servers[:i], st.Servers[i+1:])
}

// requireValueOnAllServers syncs each server and checks the data at path.
func requireValueOnAllServers(t *testing.T, ctx context.Context, st localcluster.Status, path, value string) {
	t.Helper()
	for _, addr := range st.Servers {
		one := dial(t, ctx, addr)
		require.NoError(t, one.Sync(ctx, path))
		requireValue(t, ctx, one, path, value)
	}
}

// assertWriteFails sends a write and checks that the server either rejects it or closes the connection.
func assertWriteFails(t *testing.T, c *wiretest.Client, path, value string) {
	t.Helper()
	xid := c.Send(wire.OpSetData, &wire.SetDataRequest{Path: path, Data: []byte(value), Version: -1})
	for {
		r, err := c.TryRecv()
		if err != nil || r.Xid == xid {
			if err == nil {
				assert.NotEqual(t, wire.CodeOK, r.Err, "reply to a write without a quorum")
			}
			return
		}
	}
}

// While the leader is cut off from its peers, the other servers must elect a new leader. All servers must have the same
// data after the partition heals.
func TestIsolatedLeaderAcknowledgesNoWrites(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")
	for name, cut := range map[string]func(context.Context, *localcluster.Cluster) (localcluster.Status, error){
		"both directions": func(ctx context.Context, c *localcluster.Cluster) (localcluster.Status, error) {
			return c.Isolate(ctx, []string{"leader"}, localcluster.CutOptions{})
		},
		"outgoing traffic dropped": func(ctx context.Context, c *localcluster.Cluster) (localcluster.Status, error) {
			return c.Isolate(ctx, []string{"leader"}, localcluster.CutOptions{OneWay: true})
		},
		"incoming traffic dropped": func(ctx context.Context, c *localcluster.Cluster) (localcluster.Status, error) {
			return c.Partition(ctx, [][]string{{"followers"}, {"leader"}}, localcluster.CutOptions{OneWay: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := useTempStateDir(t)
			c, st := startCluster(t, ctx, localcluster.Spec{Name: "cut", Size: 3})
			old := leaderIndex(t, st)
			client := wiretest.Connect(t, st.Servers[old], sessionMillis)
			client.Must(wire.OpCreate, wiretest.Create("/a", "old", 0))

			st, err := cut(ctx, c)
			require.NoError(t, err, "faults of the isolated leader")
			require.NotEmpty(t, st.Nodes[old].Faults(), "faults of the isolated leader")
			assertWriteFails(t, client, "/a", "of the old leader")
			setAfterElection(t, ctx, dial(t, ctx, serversExcept(st, old)...), "/a", "new")

			st, err = c.Heal(ctx)
			require.NoError(t, err, "heal the cluster")
			require.Equal(t, 1, count(states(st), "leader"), "heal the cluster: number of leader servers in %v", states(st))
			require.Equal(t, 2, count(states(st), "follower"), "heal the cluster: number of follower servers in %v", states(st))
			require.Empty(t, st.Nodes[old].Faults(), "heal the cluster: Faults")
			requireValueOnAllServers(t, ctx, st, "/a", "new")
		})
	}
}

// TestMajorityKeepsServingDuringPartition splits five servers into groups of two and three. Only the larger group may
// serve clients, and all servers must agree after the partition heals.
func TestMajorityKeepsServingDuringPartition(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")

	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "parts", Size: 5})
	conn := dial(t, ctx, st.Servers...)
	must.Get(conn.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)

	st, err := c.Partition(ctx, [][]string{{"1", "2"}, {"3", "4", "5"}}, localcluster.CutOptions{})
	require.NoError(t, err, "partition the cluster")
	require.Equal(t, "cut to and from 3,4,5", st.Nodes[0].Faults(), "partition the cluster: Faults")
	require.Equal(t, "cut to and from 1,2", st.Nodes[4].Faults(), "partition the cluster: Faults")

	setAfterElection(t, ctx, dial(t, ctx, st.Servers[2:]...), "/a", "of the majority")
	testwait.Until(t, "the minority stops serving clients", func() bool {
		st, err := c.Status(ctx)
		return err == nil && strings.Join(states(st)[:2], " ") == "waiting waiting"
	})

	st, err = c.Heal(ctx)
	require.NoError(t, err, "heal the cluster")
	require.Equal(t, 4, count(states(st), "follower"), "heal the cluster: number of follower servers in %v", states(st))
	requireValueOnAllServers(t, ctx, st, "/a", "of the majority")
}

// TestIsolatedFollowerStaysIsolatedAfterRestart drops a follower's outgoing traffic while the follower is running,
// killed or paused. The fault must persist across a restart and must not affect the leader.
func TestIsolatedFollowerStaysIsolatedAfterRestart(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")

	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "mute", Size: 3})
	leader := leaderIndex(t, st)
	follower := (leader + 1) % 3
	name := []string{string(rune('1' + follower))}

	for what, before := range map[string]struct {
		act, undo func(context.Context, []string) (localcluster.Status, error)
	}{"running": {c.Start, c.Start}, "killed": {c.Kill, c.Start}, "paused": {c.Pause, c.Resume}} {
		must.Get(before.act(ctx, name))(t)
		must.Get(c.Isolate(ctx, name, localcluster.CutOptions{OneWay: true}))(t)
		st, err := before.undo(ctx, name)
		require.NoError(t, err, "isolate a %s follower", what)
		require.NotEmpty(t, st.Nodes[follower].Faults(), "isolate a %s follower: Faults", what)
		require.Equal(t, "leader", st.Nodes[leader].State, "isolate a %s follower: State", what)

		must.Get(c.Kill(ctx, name))(t)
		st, err = c.Start(ctx, name)
		require.NoError(t, err, "restart a follower that was isolated while %s", what)
		require.Len(t, st.Nodes[follower].CutTo, 2, "restart a follower that was isolated while %s: CutTo", what)
		require.Empty(t, st.Nodes[follower].CutFrom, "restart a follower that was isolated while %s: CutFrom", what)
		assert.Equal(t, "waiting", st.Nodes[follower].State, "state of a follower that was isolated while %s", what)

		st, err = c.Heal(ctx)
		require.NoError(t, err, "heal a follower that was isolated while %s", what)
		require.Equal(t, "follower", st.Nodes[follower].State, "heal a follower that was isolated while %s: State", what)
		require.Equal(t, "leader", st.Nodes[leader].State, "heal a follower that was isolated while %s: State", what)
	}
}

func TestInvalidPartitionsAreRejected(t *testing.T) {
	ctx := useTempStateDir(t)
	c, _ := startCluster(t, ctx, localcluster.Spec{Name: "whole", Size: 3})

	for _, groups := range [][][]string{{{"1", "2", "3"}}, {{"all"}}, {{"1", "2"}, {"2", "3"}}, {{"1"}, {""}}, {{"1"}, {"someone"}}, nil} {
		_, err := c.Partition(ctx, groups, localcluster.CutOptions{})
		assert.ErrorIs(t, err, localcluster.ErrBadSpec, "Partition(%v)", groups)
	}

	_, err := c.Isolate(ctx, []string{"4"}, localcluster.CutOptions{})
	assert.ErrorIs(t, err, localcluster.ErrNoNode, "isolate an unknown server")

	single, _ := startCluster(t, ctx, localcluster.Spec{Name: "single", Size: 1})
	_, err = single.Isolate(ctx, []string{"1"}, localcluster.CutOptions{})
	assert.ErrorIs(t, err, localcluster.ErrBadSpec, "isolate a standalone server")
	st, err := single.Heal(ctx)
	require.NoError(t, err, "heal a standalone server")
	assert.Equal(t, "standalone", st.Nodes[0].State, "heal a standalone server")

	for _, engine := range engines() {
		if engine == "embedded" {
			continue
		}
		other, _ := startCluster(t, ctx, localcluster.Spec{Name: "java", Size: 3, Engine: engine})
		_, err := other.Expire(ctx, 1)
		assert.ErrorIs(t, err, localcluster.ErrNotForEngine, "Expire on Apache ZooKeeper")
		_, err = other.Isolate(ctx, []string{"1"}, localcluster.CutOptions{})
		assert.ErrorIs(t, err, localcluster.ErrNotForEngine, "Isolate on Apache ZooKeeper")

		_, err = other.Pause(ctx, []string{"leader"})
		assert.NoError(t, err)
		st, err := other.Heal(ctx)
		require.NoError(t, err, "heal the cluster")
		assert.Equal(t, 1, count(states(st), "leader"), "heal the cluster: number of leader servers in %v", states(st))
		assert.Equal(t, 2, count(states(st), "follower"), "heal the cluster: number of follower servers in %v", states(st))
	}
}

// TestServerAnswersRuokWhileEnsembleHasNoLeader checks that repeated election attempts do not interrupt the responses
// to the ruok command.
func TestServerAnswersRuokWhileEnsembleHasNoLeader(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "the test does not use the Apache engine")

	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "words", Size: 3})
	must.Get(c.Kill(ctx, []string{"2", "3"}))(t)

	const each, asking = 300, 4
	errs := make(chan error, asking)
	for range asking {
		go func() {
			var err error
			for range each {
				if answer, e := wiretest.Word(st.Servers[0], "ruok"); e != nil || answer != "imok" {
					err = fmt.Errorf("ruok returned %q, want imok: %w", answer, errors.Join(errNoAnswer, e))
				}
			}
			errs <- err
		}()
	}

	for range asking {
		assert.NoError(t, <-errs)
	}
}

var errNoAnswer = errors.New("no answer")

func TestForcedSessionExpirySucceedsWhileOneServerIsIsolated(t *testing.T) {
	testkind.Embedded(t, "it cuts links and expires sessions")

	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "apart", Size: 3})

	for _, isolated := range []int{0, 2} { // Expire contacts the servers in order, so isolate the first and then the last
		member := dial(t, ctx, st.Servers[1])
		require.NoError(t, dial(t, ctx, st.Servers[isolated]).Sync(ctx, "/")) // make sure that the server knows the session
		must.Get(c.Isolate(ctx, []string{fmt.Sprint(isolated + 1)}, localcluster.CutOptions{}))(t)

		_, err := c.Expire(ctx, member.SessionID())
		require.NoError(t, err, "expire a session while server %d is isolated", isolated+1)
		select {
		case <-member.Lost():
		case <-ctx.Done():
			t.Fatal("timed out waiting for the session to expire")
		}

		must.Get(c.Heal(ctx))(t)
	}
}
