package localcluster_test

import (
	"context"
	"strconv"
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

// leaderIndex returns the index of the leader in st.Nodes.
func leaderIndex(t *testing.T, st localcluster.Status) int {
	t.Helper()
	for i, n := range st.Nodes {
		if n.State == "leader" {
			return i
		}
	}
	t.Fatalf("there is no leader: %v", states(st))
	return 0
}

// TestPausedLeaderServesNoStaleDataAfterResuming pauses the leader until the other servers have replaced it. After
// resuming, the old leader must neither acknowledge a conflicting write nor return stale data.
func TestPausedLeaderServesNoStaleDataAfterResuming(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			c, st := startCluster(t, ctx, localcluster.Spec{Name: "pause", Size: 3, Engine: engine})
			old := leaderIndex(t, st)
			client := wiretest.Connect(t, st.Servers[old], sessionMillis)
			client.Must(wire.OpCreate, wiretest.Create("/a", "old", 0))

			st, err := c.Pause(ctx, []string{"leader"})
			require.NoError(t, err, "pause the leader")
			require.Equal(t, "paused", st.Nodes[old].State, "pause the leader: State")
			require.NotZero(t, st.Nodes[old].PID, "pause the leader: PID")

			// These requests wait in the paused server's socket buffer.
			write := client.Send(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("of the old leader"), Version: 0})
			read := client.Send(wire.OpGetData, wiretest.Read("/a"))

			var others []string
			for i, addr := range st.Servers {
				if i != old {
					others = append(others, addr)
				}
			}
			conn := dial(t, ctx, others...)
			setAfterElection(t, ctx, conn, "/a", "new")

			st = must.Get(c.Resume(ctx, []string{"all"}))(t)
			if engine == "embedded" {
				require.Equal(t, "follower", st.Nodes[old].State, "state of the old leader after Resume")
			}

			for {
				r, err := client.TryRecv()
				if err != nil {
					break // the server closed the connection, which is also correct
				}
				if r.Xid == write {
					assert.NotEqual(t, wire.CodeOK, r.Err, "the old leader's reply to a conflicting write")
				}
				if r.Xid == read {
					value, _ := wiretest.Data(t, r)
					assert.Equal(t, "new", value, "data read from the old leader")
					break
				}
			}

			for _, addr := range st.Servers {
				one := dial(t, ctx, addr)
				require.NoError(t, one.Sync(ctx, "/a"))
				requireValue(t, ctx, one, "/a", "new")
			}
		})
	}
}

// setAfterElection retries setting path to value until a leader has been elected and the write succeeds.
func setAfterElection(t *testing.T, ctx context.Context, c *ops.Conn, path, value string) {
	t.Helper()
	testwait.Until(t, "a write to "+path+" succeeds", func() bool {
		_, err := c.Set(ctx, path, []byte(value), ops.Any)
		return err == nil
	})
}

func TestPausedServersCanBeStoppedOrKilled(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")

	ctx := useTempStateDir(t)
	c, _ := startCluster(t, ctx, localcluster.Spec{Name: "still", Size: 3})

	for _, end := range []func(context.Context, []string) (localcluster.Status, error){c.Kill, c.Stop} {
		st, err := c.Pause(ctx, []string{"all"})
		require.NoError(t, err, "pause all servers")
		require.Equal(t, 3, count(states(st), "paused"), "pause all servers: number of paused servers in %v", states(st))
		st, err = c.Status(ctx)
		require.NoError(t, err, "Status after Pause")
		require.Equal(t, 3, count(states(st), "paused"), "Status after Pause: number of paused servers in %v", states(st))

		st, err = end(ctx, []string{"all"})
		require.NoError(t, err, "number of terminated servers in %v", states(st))
		require.Equal(t, 3, count(states(st), "killed")+count(states(st), "stopped"), "number of terminated servers in %v", states(st))

		st, err = c.Start(ctx, []string{"all"})
		require.NoError(t, err, "start all servers")
		require.Equal(t, 1, count(states(st), "leader"), "start all servers: number of leader servers in %v", states(st))
	}

	st := must.Get(c.Pause(ctx, []string{"all"}))(t)
	kill(t, st.Nodes[0].PID)
	testwait.Until(t, "the killed server is reported as dead", func() bool {
		st, err := c.Status(ctx)
		return err == nil && st.Nodes[0].State == "dead"
	})

	st, err := c.Start(ctx, []string{"1"})
	require.NoError(t, err, "start one server while the others are paused")
	require.Equal(t, "waiting", st.Nodes[0].State, "start one server while the others are paused: State")
	require.Equal(t, "paused", st.Nodes[1].State, "start one server while the others are paused: State")

	require.NoError(t, c.Down(ctx, false))
	_, err = localcluster.Open("still")
	assert.ErrorIs(t, err, localcluster.ErrNoCluster, "Open after deleting the cluster")
}

// The test sends a write to a paused server and then resumes the session on another server. The write must have no
// effect when the paused server finally reads it.
func TestWriteSentToPausedServerIsIgnoredAfterClientSwitchesServers(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			c, st := startCluster(t, ctx, localcluster.Spec{Name: "late", Size: 3, Engine: engine})
			leader := leaderIndex(t, st)
			slow, other := (leader+1)%3, (leader+2)%3
			first := wiretest.Connect(t, st.Servers[slow], sessionMillis)
			first.Must(wire.OpCreate, wiretest.Create("/a", "first", 0))

			for round := range 5 {
				must.Get(c.Pause(ctx, []string{strconv.Itoa(slow + 1)}))(t)
				first.Send(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("late"), Version: -1})
				_ = first.Conn.Close() // the request stays in the server's socket buffer

				again := must.Get(wiretest.Dial(t, st.Servers[other]))(t)
				err := again.Hello(wire.ConnectRequest{SessionID: first.Resp.SessionID, Password: first.Resp.Password})
				require.NoError(t, err, "resume the session on another server")
				require.NotZero(t, again.Resp.SessionID, "resume the session on another server")
				want := "after " + strconv.Itoa(round)
				again.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte(want), Version: -1})
				must.Get(c.Resume(ctx, []string{"all"}))(t)

				// Resume the session on the server that was paused, so that the next requests are processed after the
				// write that was sent to it during the pause.
				first = must.Get(wiretest.Dial(t, st.Servers[slow]))(t)
				err = first.Hello(wire.ConnectRequest{SessionID: again.Resp.SessionID, Password: again.Resp.Password})
				require.NoError(t, err, "resume the session on the first server")
				require.NotZero(t, first.Resp.SessionID, "resume the session on the first server")

				first.Must(wire.OpSync, &wire.PathRequest{Path: "/a"})
				value, stat := wiretest.Data(t, first.Call(wire.OpGetData, wiretest.Read("/a")))
				assert.Equal(t, want, value, "znode after the delayed write: value")
				assert.Equal(t, int32(round+1), stat.Version, "znode after the delayed write: Version")
			}
		})
	}
}
