//go:build linux || darwin

package znode_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestUndoSuggestsMaxbufferIfServersRejectItsTransactions(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := testzk.Embedded(t, 1, func(c *server.Config) { c.MaxFrame = 16 << 10 })
	conn := testzk.Dial(t, servers)
	for i := range 10 {
		put(t, conn, fmt.Sprintf("/u/%d/k", i), strings.Repeat("x", 3000))
	}

	home := t.TempDir()
	run := func(args ...string) (string, error) {
		out, err := cmdtest.Command(home, append(args, "-z", servers)...).CombinedOutput()
		return string(out), err
	}
	out, err := run("rm", "-r", "/u/*")
	require.NoError(t, err, "rm: %s", out)

	out, err = run("undo")
	require.Error(t, err, "undo: %s", out)
	assert.Contains(t, out, "pass that limit with --maxbuffer", "hint of undo")

	out, err = run("undo", "--maxbuffer", "16k")
	require.NoError(t, err, "undo --maxbuffer: %s", out)
	assert.Len(t, clustertest.Children(t, conn, "/u"), 10, "restored subtrees")
}
