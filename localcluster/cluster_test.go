package localcluster_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// TestDataSurvivesKillsAndRestarts checks that every server can read a write, and that no write is lost when the leader
// is killed, all servers are stopped, or the whole cluster is restarted.
func TestDataSurvivesKillsAndRestarts(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			c, st := startCluster(t, ctx, localcluster.Spec{Name: "life", Size: 3, Engine: engine})
			got := states(st)
			require.ElementsMatch(t, []string{"leader", "follower", "follower"}, got, "server states after Up")
			require.True(t, st.Up, "Status.Up after Up")

			one := dial(t, ctx, st.Servers[0])
			must.Get(one.Create(ctx, "/a", []byte("hello"), ops.CreateOptions{}))(t)
			for _, s := range st.Servers[1:] {
				requireValue(t, ctx, dial(t, ctx, s), "/a", "hello")
			}

			st, err := c.Kill(ctx, []string{"leader"})
			require.NoError(t, err, "kill the leader")
			require.Equal(t, 1, count(states(st), "killed"), "kill the leader: number of killed servers in %v", states(st))
			all := dial(t, ctx, st.Servers...)
			must.Get(all.Create(ctx, "/b", []byte("after the leader"), ops.CreateOptions{}))(t)

			st, err = c.Start(ctx, []string{"all"})
			require.NoError(t, err, "start the killed server")
			require.Equal(t, 2, count(states(st), "follower"), "start the killed server: number of follower servers in %v", states(st))

			st, err = c.Stop(ctx, []string{"all"})
			require.NoError(t, err, "stop all servers")
			require.Equal(t, 3, count(states(st), "stopped"), "stop all servers: number of stopped servers in %v", states(st))

			st, err = c.Start(ctx, []string{"1"})
			require.NoError(t, err, "start one of three servers")
			require.Equal(t, "waiting", st.Nodes[0].State, "start one of three servers")

			st, err = c.Start(ctx, []string{"all"})
			require.NoError(t, err, "start all servers")
			require.Equal(t, 1, count(states(st), "leader"), "start all servers: number of leader servers in %v", states(st))

			require.NoError(t, c.Down(ctx, true))
			st, err = c.Status(ctx)
			require.NoError(t, err, "Status after Down")
			require.False(t, st.Up, "Status.Up after Down")

			again, already, err := localcluster.Up(ctx, localcluster.Spec{Name: "life"})
			require.NoError(t, err, "Up after Down")
			require.False(t, already, "Up after Down reports that the cluster was already running")
			require.Equal(t, st.Servers, again.Servers, "server addresses after Down and Up")
			for _, s := range again.Servers {
				one := dial(t, ctx, s)
				require.NoError(t, one.Sync(ctx, "/"))
				requireValue(t, ctx, one, "/a", "hello")
				requireValue(t, ctx, one, "/b", "after the leader")
			}

			_, already, err = localcluster.Up(ctx, localcluster.Spec{Name: "life", Size: 3})
			require.NoError(t, err, "Up must report that the cluster is already running")
			require.True(t, already, "Up must report that the cluster is already running")

			_, _, err = localcluster.Up(ctx, localcluster.Spec{Name: "life", Size: 5})
			require.ErrorIs(t, err, localcluster.ErrBadSpec, "Up with a different size")

			require.NoError(t, c.Down(ctx, false))
			_, err = localcluster.Open("life")
			require.ErrorIs(t, err, localcluster.ErrNoCluster, "Open after deleting the cluster")
		})
	}
}

func requireValue(t *testing.T, ctx context.Context, c *ops.Conn, path, want string) {
	t.Helper()
	b, _, err := c.Get(ctx, path)
	require.NoError(t, err, "read %s from %s", path, c.Server())
	require.Equal(t, want, string(b), "read %s from %s", path, c.Server())
}

// All servers are killed at once while clients are writing.
func TestKillingAllServersLosesNoAcknowledgedWrite(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	for _, engine := range engines() {
		for name, load := range map[string]struct{ writes, size int }{
			"small values": {300, 0},
			"large values": {500, 100_000}, // enough data to trigger snapshots and log compaction
		} {
			t.Run(engine+"/"+name, func(t *testing.T) {
				killAllUnderWrites(t, startCluster, engine, load.writes, strings.Repeat("x", load.size))
			})
		}
	}
}

func killAllUnderWrites(t *testing.T, start clusterStarter, engine string, writes int, padding string) {
	if padding != "" {
		testkind.SkipIfShort(t)
	}

	ctx := useTempStateDir(t)
	c, st := start(t, ctx, localcluster.Spec{Name: "all", Size: 3, Engine: engine})

	var (
		mu    sync.Mutex
		acked []string
		wg    sync.WaitGroup
	)
	writing, stopWriting := context.WithCancel(ctx)
	defer stopWriting()

	for w, server := range st.Servers {
		conn := dial(t, ctx, server)
		wg.Go(func() {
			for i := 0; writing.Err() == nil; i++ {
				p := fmt.Sprintf("/w%d-%d", w, i)
				if _, err := conn.Create(writing, p, []byte(p+padding), ops.CreateOptions{}); err != nil {
					continue // the outcome of this write is unknown
				}
				mu.Lock()
				acked = append(acked, p)
				mu.Unlock()
			}
		})
	}

	testwait.Until(t, "enough writes are acknowledged", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(acked) > writes
	})

	must.Get(c.Kill(ctx, []string{"all"}))(t)
	stopWriting() // an unsent write would wait forever for a server
	wg.Wait()

	snaps, err := filepath.Glob(st.Dir + "/nodes/*/data/snap/*.snap")
	require.NoError(t, err, "snapshot files")
	if engine == "embedded" && padding != "" {
		assert.NotEmpty(t, snaps, "snapshot files")
	}

	st = must.Get(c.Start(ctx, []string{"all"}))(t)
	for _, server := range st.Servers {
		conn := dial(t, ctx, server)
		require.NoError(t, conn.Sync(ctx, "/"))
		for _, p := range acked {
			requireValue(t, ctx, conn, p, p+padding)
		}
	}

	t.Logf("all %d acknowledged writes survived", len(acked))
}

// TestServersExitWhenSupervisorIsKilled kills the parent process that manages the servers. The servers must exit, and
// the cluster must be able to restart with its data.
func TestServersExitWhenSupervisorIsKilled(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			c, st := startCluster(t, ctx, localcluster.Spec{Name: "orphan", Size: 3, Engine: engine})
			must.Get(dial(t, ctx, st.Servers...).Create(ctx, "/a", []byte("kept"), ops.CreateOptions{}))(t)
			must.Get(c.Pause(ctx, []string{"2"}))(t) // a paused server cannot notice that its supervisor has exited

			parent := testproc.Parent(t, st.Nodes[0].PID)
			kill(t, parent)
			for _, n := range st.Nodes {
				testwait.Until(t, fmt.Sprintf("server %d exits", n.ID), func() bool { return !testproc.IsAlive(n.PID) })
			}

			again, already, err := localcluster.Up(ctx, localcluster.Spec{Name: "orphan"})
			require.NoError(t, err, "Up must start the cluster again")
			require.False(t, already, "Up must start the cluster again")
			requireValue(t, ctx, dial(t, ctx, again.Servers...), "/a", "kept")
		})
	}
}

func kill(t *testing.T, pid int) {
	t.Helper()
	require.NoError(t, must.Get(os.FindProcess(pid))(t).Kill(), "kill process %d", pid)
}

// TestTemporaryClusterIsRemovedWhenProcessThatCreatedItIsKilled checks that no process or file remains when the process
// that owns a temporary cluster is killed before it can clean up.
func TestTemporaryClusterIsRemovedWhenProcessThatCreatedItIsKilled(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")
	useTempStateDir(t)

	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_OWNER=yes")
	testproc.KillOnTestExit(cmd)
	out := must.Get(cmd.StdoutPipe())(t)
	require.NoError(t, cmd.Start())

	var lines []string
	for sc := bufio.NewScanner(out); sc.Scan() && sc.Text() != "end"; {
		lines = append(lines, sc.Text())
	}
	require.Len(t, lines, 4, "the owner must print the cluster directory and three PIDs")
	require.DirExists(t, lines[0], "cluster directory")

	kill(t, cmd.Process.Pid)
	_ = cmd.Wait() // a killed process always reports an error

	for _, line := range lines[1:] {
		pid := must.Get(strconv.Atoi(line))(t)
		testwait.Until(t, "process "+line+" exits", func() bool { return !testproc.IsAlive(pid) })
	}
	testwait.Until(t, lines[0]+" is removed", func() bool { return !exists(lines[0]) })
}

func TestStoppingTemporaryClusterRemovesItsDirectory(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")
	ctx := useTempStateDir(t)
	c, st, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 1})
	require.NoError(t, err)
	assert.Equal(t, "standalone", st.Nodes[0].State, "state of the only server")
	require.NoError(t, c.Down(ctx, false))
	assert.NoDirExists(t, st.Dir, "cluster directory after Down")
	assert.False(t, testproc.IsAlive(st.Nodes[0].PID), "the server is still running after Down")
}

// TestClusterExitsWhenItsDirectoryIsRemoved deletes the state directory of a running cluster. Its processes must exit,
// because no command could stop them anymore. They must not disturb a new cluster with the same name.
func TestClusterExitsWhenItsDirectoryIsRemoved(t *testing.T) {
	testkind.Unix(t, "deleting a directory that contains open files")
	testkind.Embedded(t, "the test does not use the Apache engine")

	ctx := useTempStateDir(t)
	_, st := startCluster(t, ctx, localcluster.Spec{Name: "gone", Size: 3})

	require.NoError(t, os.RemoveAll(st.Dir))
	_, again := startCluster(t, ctx, localcluster.Spec{Name: "gone", Size: 1})

	for _, n := range st.Nodes {
		testwait.Until(t, "the old servers exit", func() bool { return !testproc.IsAlive(n.PID) })
	}
	testwait.Until(t, "the old supervisor exits", func() bool { return len(testproc.WithEnvironment(os.Getenv("XDG_STATE_HOME"))) == 2 })

	c := dial(t, ctx, again.Servers...)
	_, err := c.Create(ctx, "/a", nil, ops.CreateOptions{})
	assert.NoError(t, err)
	_, err = localcluster.Open("gone")
	assert.NoError(t, err)
}
