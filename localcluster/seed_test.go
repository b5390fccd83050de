package localcluster_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// seedPrivateZnode creates a znode that only one SASL user may read.
func seedPrivateZnode(ctx context.Context, servers []string) error {
	c, err := ops.Dial(ctx, ops.Config{Servers: servers, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	_, err = c.Create(ctx, "/closed", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "sasl", ID: "kafka"}}})
	return err
}

func TestClusterServesInitialDataAtCustomListenAddress(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs a second loopback address")
	}
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			c, st, err := localcluster.Attached(ctx, localcluster.Spec{Size: 1, Engine: engine, Listen: "127.0.0.2", Seed: seedPrivateZnode, SkipACL: true})
			require.NoError(t, err)
			defer func() { _ = c.Down(ctx, false) }()
			assert.True(t, strings.HasPrefix(st.Servers[0], "127.0.0.2:"),
				"server address: got %q, want the prefix %q", st.Servers[0], "127.0.0.2:")
			wiretest.Connect(t, st.Servers[0], sessionMillis).Must(wire.OpGetData, wiretest.Read("/closed"))
		})
	}
}

const notKilled = 3

// seedingMain runs in a child process, which kills itself while it loads a new cluster's initial data.
func seedingMain() int {
	_, _, _ = localcluster.Up(context.Background(), localcluster.Spec{Name: "half", Size: 1, Seed: func(ctx context.Context, servers []string) error {
		if err := seedPrivateZnode(ctx, servers); err != nil {
			return err
		}
		self, _ := os.FindProcess(os.Getpid())
		_ = self.Kill()
		select {}
	}})
	return notKilled
}

func TestClusterIsRemovedIfProcessCreatingItIsKilled(t *testing.T) {
	useTempStateDir(t)
	owner := exec.Command(os.Args[0])
	owner.Env = append(os.Environ(), "ZOOCTL_TEST_OWNER=seeding")
	require.Error(t, owner.Run(), "the seeding process must kill itself")
	require.NotEqual(t, notKilled, owner.ProcessState.ExitCode(), "the seeding process must kill itself: ExitCode")
	testwait.Until(t, "the cluster is removed", func() bool {
		_, err := localcluster.Open("half")
		return errors.Is(err, localcluster.ErrNoCluster)
	})
}

// The test deletes cluster.json to simulate a power failure while a new cluster loads its initial data. The next start
// must discard the leftover data.
func TestClusterDiscardsPartlyLoadedInitialDataOnNextStart(t *testing.T) {
	ctx := useTempStateDir(t)
	st, _, err := localcluster.Up(ctx, localcluster.Spec{Size: 1, Seed: seedPrivateZnode})
	require.NoError(t, err)
	c := must.Get(localcluster.Open(""))(t)
	defer func() { _ = c.Down(ctx, false) }()

	_, _, err = localcluster.Up(ctx, localcluster.Spec{Seed: seedPrivateZnode})
	assert.ErrorIs(t, err, localcluster.ErrBadSpec, "seed an existing cluster")
	require.NoError(t, errors.Join(c.Down(ctx, true), os.Remove(filepath.Join(st.Dir, "cluster.json"))))

	_, _, err = localcluster.Up(ctx, localcluster.Spec{Size: 1, Seed: seedPrivateZnode})
	assert.NoError(t, err)
}
