package localcluster_test

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
)

// A cluster outlives the command that starts it, so its processes must not keep secrets from that command's
// environment.
func TestServersDoNotInheritSecretsFromEnvironment(t *testing.T) {
	testkind.Unix(t, "the environments of other processes")
	ctx := useTempStateDir(t)
	const secret = "of-bob-31415926"
	t.Setenv("BOBS_PASSWORD", secret)
	startCluster(t, ctx, localcluster.Spec{Name: "plain", Size: 1})
	require.Len(t, testproc.WithEnvironment(os.Getenv("XDG_STATE_HOME")), 2,
		"processes of the cluster (one supervisor and one server)")
	assert.Empty(t, testproc.WithEnvironment(secret), "processes with the secret in their environment")
}

// The executable that started a cluster can be deleted by an upgrade or when 'go run' exits. The cluster's servers must
// be able to restart without that file.
func TestServerRestartsAfterExecutableIsDeleted(t *testing.T) {
	testkind.Linux(t, "running an executable that has been deleted")

	ctx := useTempStateDir(t)
	program := filepath.Join(t.TempDir(), "zooctl")
	copyFile(t, os.Args[0], program)

	cmd := exec.CommandContext(ctx, program)
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_OWNER=up")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "start the cluster: %s", out)

	require.NoError(t, os.Remove(program))

	c := must.Get(localcluster.Open("left"))(t)
	must.Get(c.Kill(ctx, []string{"2"}))(t)
	st, err := c.Start(ctx, []string{"2"})
	require.NoError(t, err, "PID of the restarted server")
	assert.NotZero(t, st.Nodes[1].PID, "PID of the restarted server")
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	in := must.Get(os.Open(from))(t)
	defer in.Close()
	out := must.Get(os.OpenFile(to, os.O_WRONLY|os.O_CREATE, 0o700))(t)
	must.Get(io.Copy(out, in))(t)
	require.NoError(t, out.Close())
}
