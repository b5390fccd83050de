package cluster_test

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// The kernel kills the servers when PID 1 of their namespace exits, so this test leaves no process behind.
func TestClusterUpWarnsOnlyAsPID1(t *testing.T) {
	testkind.Linux(t, "PID namespaces")
	testkind.Embedded(t, "it starts its own servers")
	if err := exec.Command("unshare", "-r", "--pid", "--fork", "true").Run(); err != nil {
		t.Skipf("cannot create a PID namespace: %v", err)
	}
	t.Parallel()

	entrypoint := func(script string) string {
		cmd := exec.CommandContext(t.Context(), "unshare", "-r", "--pid", "--kill-child", "sh", "-ec", script)
		cmd.Env = cmdtest.Env(t.TempDir())
		output, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s:\n%s", script, output)
		return string(output)
	}

	help := hinttest.Follow(t, "cluster.stayInForeground", entrypoint("exec zooctl cluster up --unique -n 1"))
	assert.Contains(t, help, "foreground", "output of the suggested command")
	assert.NotContains(t, entrypoint("zooctl cluster up --unique -n 1; true"), "PID 1", "output in an entrypoint script")
}
