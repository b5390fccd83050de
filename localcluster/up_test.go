package localcluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// TestStartingClusterFailsIfPortIsInUse checks that the error from Up names the busy port, and that no cluster is left
// behind.
func TestStartingClusterFailsIfPortIsInUse(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			l := testport.Listen(t)
			defer l.Close()
			port := l.Addr().(*net.TCPAddr).Port

			_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "taken", Size: 1, Ports: []int{port}, Engine: engine})
			require.ErrorIs(t, err, localcluster.ErrPortInUse, "Up on a port that is in use")
			require.ErrorContains(t, err, strconv.Itoa(port), "Up on a port that is in use")

			_, err = localcluster.Open("taken")
			assert.ErrorIs(t, err, localcluster.ErrNoCluster, "Open after a failed Up")
		})
	}
}

// TestConcurrentClustersGetSeparateServers starts clusters that compete for free ports. If two clusters shared a
// server, creating the same znode in both would fail.
func TestConcurrentClustersGetSeparateServers(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)

			var wg sync.WaitGroup
			var all [3]localcluster.Status
			for i := range all {
				wg.Go(func() {
					var err error
					all[i], _, err = localcluster.Up(ctx, localcluster.Spec{Name: fmt.Sprint("c", i), Size: 1, Engine: engine})
					assert.NoError(t, err)
				})
			}
			wg.Wait()
			if t.Failed() {
				return
			}

			for i, st := range all {
				c := dial(t, ctx, st.Servers...)
				_, err := c.Create(ctx, "/mine", nil, ops.CreateOptions{})
				assert.NoError(t, err, "create a znode in cluster %d at %v", i, st.Servers)
			}
		})
	}
}

// TestFailedClusterStartReportsServerLogAndLeavesNoProcess checks that the error includes the failed server's log
// output, and that no process keeps running.
func TestFailedClusterStartReportsServerLogAndLeavesNoProcess(t *testing.T) {
	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "broken", Size: 3})
	require.NoError(t, c.Down(ctx, true))

	files, err := filepath.Glob(st.Dir + "/nodes/2/data/wal/*.log")
	require.NoError(t, err, "write-ahead log files of server 2")
	require.NotEmpty(t, files, "write-ahead log files of server 2")
	b := must.Get(os.ReadFile(files[0]))(t)
	for i := range 64 { // corrupt the middle of the log
		b[200+i] ^= 0xff
	}
	require.NoError(t, os.WriteFile(files[0], b, 0o600))

	_, _, err = localcluster.Up(ctx, localcluster.Spec{Name: "broken"})
	bad, ok := errors.AsType[*localcluster.StartError](err)
	require.True(t, ok, "Up with a corrupt log: got %v, want a *localcluster.StartError", err)
	require.Equal(t, 2, bad.Node, "Up with a corrupt log: Node")
	require.Contains(t, strings.Join(bad.Log, "\n"), filepath.FromSlash("nodes/2/data/wal"), "Up with a corrupt log")
	assert.Empty(t, testproc.WithEnvironment(os.Getenv("XDG_STATE_HOME")), "processes left after a failed Up")
}

// The error from starting the cluster must name the corrupt state file.
func TestStartingClusterWithCorruptStateFileFailsAndKeepsData(t *testing.T) {
	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "odd", Size: 1})
	require.NoError(t, c.Down(ctx, true))

	for _, text := range []string{"{", `{"format":99,"name":"odd"}`, `{"format":1,"name":"odd","engine":"embedded","size":1}`, ""} {
		require.NoError(t, os.WriteFile(st.Dir+"/cluster.json", []byte(text), 0o600))
		_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "odd"})
		bad, ok := errors.AsType[*localcluster.StateError](err)
		require.True(t, ok, "Up with the state file %q: got %v, want a *localcluster.StateError", text, err)
		assert.Equal(t, filepath.Join(st.Dir, "cluster.json"), bad.File, "Up with the state file %q: File", text)
		require.DirExists(t, st.Dir+"/nodes/1/data", "data directory after Up with the state file %q", text)

		list, err := localcluster.List(ctx)
		require.NoError(t, err, "List with the state file %q", text)
		require.Len(t, list, 1, "List with the state file %q", text)
		assert.NotEmpty(t, list[0].Problem, "List with the state file %q: Problem", text)
	}
}

// TestKilledServerKeepsItsPortReserved checks that while a server is down, no other program can listen on its port and
// connections are refused. The server must then restart on the same port.
func TestKilledServerKeepsItsPortReserved(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			c, st := startCluster(t, ctx, localcluster.Spec{Name: "seats", Size: 3, Engine: engine})
			dial(t, ctx, st.Servers[0]) // this connection lingers on the port after the kill
			must.Get(c.Kill(ctx, []string{"1"}))(t)

			if l, err := net.Listen("tcp", st.Servers[0]); err == nil {
				l.Close()
				if runtime.GOOS != "darwin" { // zooctl does not reserve the ports of stopped servers on macOS
					t.Error("another program could listen on the port of a server that is down")
				}
			}
			if _, err := net.DialTimeout("tcp", st.Servers[0], testwait.Timeout/4); !tcp.IsRefused(err) {
				t.Errorf("connect to a killed server: got %v, want connection refused", err)
			}

			must.Get(c.Start(ctx, []string{"1"}))(t)
			conn := dial(t, ctx, st.Servers[0])
			_, err := conn.Create(ctx, "/a", nil, ops.CreateOptions{})
			assert.NoError(t, err)
		})
	}
}

func TestConcurrentAttemptsToStartAClusterStartItOnce(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")

	ctx := useTempStateDir(t)

	var (
		wg      sync.WaitGroup
		mu      sync.Mutex
		started int
	)
	for range 4 {
		wg.Go(func() {
			_, already, err := localcluster.Up(ctx, localcluster.Spec{Name: "once", Size: 3})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				t.Error(err)
			} else if !already {
				started++
			}
		})
	}
	wg.Wait()
	assert.Equal(t, 1, started, "number of Up calls that started the cluster")
}

// The test's cleanup function checks that the cancelled start leaves no process running.
func TestStartingClusterFailsIfContextIsCancelled(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")
	ctx := useTempStateDir(t)
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "never"})
	require.ErrorIs(t, err, context.Canceled, "Up with a cancelled context")
}

func TestInvalidClusterOptionsAndServerNamesAreRejected(t *testing.T) {
	ctx := useTempStateDir(t)
	for _, spec := range []localcluster.Spec{
		{Name: "../evil"}, {Name: "a/b"}, {Name: strings.Repeat("x", 60)}, {Size: 10}, {Size: -1}, {Engine: "etcd"}, {Size: 3, Ports: []int{1}},
	} {
		_, _, err := localcluster.Up(ctx, spec)
		assert.ErrorIs(t, err, localcluster.ErrBadSpec, "Up(%+v)", spec)
	}

	c, _ := startCluster(t, ctx, localcluster.Spec{Name: "small", Size: 1})
	_, err := c.Kill(ctx, []string{"7"})
	assert.ErrorIs(t, err, localcluster.ErrNoNode, "kill an unknown server")
	_, err = c.Kill(ctx, []string{"followers"})
	assert.ErrorIs(t, err, localcluster.ErrNoNode, "kill the followers of a standalone server")
	_, err = c.Stop(ctx, []string{"nobody"})
	assert.ErrorIs(t, err, localcluster.ErrBadSpec, "Stop with an invalid server name")
}

func TestStartingApacheClusterFailsIfZooKeeperIsNotInstalled(t *testing.T) {
	ctx := useTempStateDir(t)
	_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "java", Engine: "apache", Dist: t.TempDir()})
	require.ErrorIs(t, err, localcluster.ErrNotHere, "Up with an empty distribution directory")
	_, err = localcluster.Open("java")
	assert.ErrorIs(t, err, localcluster.ErrNoCluster, "Open after a failed Up")
}

// A relative path to the Apache ZooKeeper installation must be resolved against the working directory of the process
// that restarts the cluster.
func TestApacheInstallationPathIsResolvedAgainstWorkingDirectory(t *testing.T) {
	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "java", Size: 1})
	require.NoError(t, c.Down(ctx, true))

	file := filepath.Join(st.Dir, "cluster.json")
	b := must.Get(os.ReadFile(file))(t)
	require.NoError(t, os.WriteFile(file, bytes.Replace(b, []byte("embedded"), []byte("apache"), 1), 0o600))

	dir := t.TempDir()
	t.Chdir(dir)
	_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "java", Dist: "none"})
	assert.ErrorContains(t, err, filepath.Join(dir, "none"), "Up with a missing relative distribution path")
}
