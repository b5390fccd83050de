package localcluster_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// sessionMillis is the session timeout of the protocol-level test clients, which send no pings.
const sessionMillis = int32(testwait.SessionTimeout / time.Millisecond)

func TestMain(m *testing.M) {
	if exists(patienceMarker()) {
		*localcluster.PeerTick = patientPeerTick
	}
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}

	switch os.Getenv("ZOOCTL_TEST_OWNER") {
	case "":
	case "seeding":
		os.Exit(seedingMain())
	case "up":
		_, _, err := localcluster.Up(context.Background(), localcluster.Spec{Name: "left", Size: 3})
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		os.Exit(0)
	default:
		os.Exit(ownerMain())
	}

	os.Exit(m.Run())
}

// ownerMain runs in a child process. It starts a temporary cluster, prints the cluster's directory and PIDs, and waits
// to be killed.
func ownerMain() int {
	_, st, err := localcluster.Temporary(context.Background(), localcluster.Spec{Size: 3})
	if err != nil {
		fmt.Println("error", err)
		return 1
	}
	fmt.Println(st.Dir)
	for _, n := range st.Nodes {
		fmt.Println(n.PID)
	}
	fmt.Println("end")
	select {}
}

// engines returns the server implementations to test: Apache ZooKeeper if ZOOCTL_TEST_APACHE=required, and the embedded
// server otherwise.
func engines() []string {
	if os.Getenv("ZOOCTL_TEST_APACHE") == "required" {
		return []string{"apache"}
	}
	return []string{"embedded"}
}

// useTempStateDir gives the test its own state directory and returns a context with the test's timeout. The cleanup
// stops all clusters in that directory and waits for their processes to exit.
func useTempStateDir(t *testing.T) context.Context {
	t.Helper()
	dir := must.Get(os.MkdirTemp("", "zt-"))(t) // a socket's path must stay short
	t.Setenv("XDG_STATE_HOME", dir)
	testport.HoldDefaultPort(t)

	ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
	t.Cleanup(func() {
		cancel()
		ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout) // the test's context is cancelled by now
		defer cancel()

		all, err := localcluster.List(ctx)
		assert.NoError(t, err)
		for _, s := range all {
			c, err := localcluster.Open(s.Name)
			if err == nil {
				err = c.Down(ctx, false)
			}
			assert.NoError(t, err, "stop cluster %s", s.Name)
		}

		testwait.Until(t, "all cluster processes exit", func() bool { return len(testproc.WithEnvironment(dir)) == 0 })
		assert.NoError(t, os.RemoveAll(dir))
	})
	return ctx
}

// patientPeerTick lets a leader survive a stall of over two seconds. With the default tick, a stall of half a second
// can start an election, which closes the connections that have pending writes.
const patientPeerTick = 100 * time.Millisecond

// patienceMarker returns the file that selects patientPeerTick. Servers inherit only a few environment variables.
func patienceMarker() string { return filepath.Join(os.Getenv("XDG_STATE_HOME"), "patient-peers") }

// tolerateStalls gives patientPeerTick to the servers in the test's state directory. Use it if the test does not
// expect an election.
func tolerateStalls(t *testing.T) {
	t.Helper()
	require.NoError(t, os.WriteFile(patienceMarker(), nil, 0o600))
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func startCluster(t *testing.T, ctx context.Context, spec localcluster.Spec) (*localcluster.Cluster, localcluster.Status) {
	t.Helper()
	st, already, err := localcluster.Up(ctx, spec)
	require.NoError(t, err, "Up must start a new cluster")
	require.False(t, already, "Up must start a new cluster")
	c := must.Get(localcluster.Open(spec.Name))(t)
	return c, st
}

func dial(t *testing.T, ctx context.Context, servers ...string) *ops.Conn {
	t.Helper()
	c := must.Get(ops.Dial(ctx, ops.Config{Servers: servers, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout}))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// states returns the state of each server, such as "leader" or "killed", in the order of st.Nodes.
func states(st localcluster.Status) []string {
	var all []string
	for _, n := range st.Nodes {
		all = append(all, n.State)
	}
	return all
}

func count(all []string, s string) int {
	return len(slices.DeleteFunc(slices.Clone(all), func(x string) bool { return x != s }))
}
