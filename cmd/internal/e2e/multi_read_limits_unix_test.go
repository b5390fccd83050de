//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
)

// The limits that checkRecursiveCommands exceeds.
const (
	multiReadMaxOps   = 20
	multiReadMaxBytes = 10_000
)

func TestRecursiveCommandsWorkWithinMultiReadLimitsOfApache(t *testing.T) {
	testkind.ApacheJars(t, "it starts an Apache server with multiRead limits")
	t.Parallel()

	checkRecursiveCommands(t, securedApache(t,
		fmt.Sprint("-Dzookeeper.multiRead.maxOps=", multiReadMaxOps),
		fmt.Sprint("-Dzookeeper.multiRead.maxResponseBytes=", multiReadMaxBytes)))
}

func TestRecursiveCommandsWorkWithinMultiReadLimitsOfEmbeddedServer(t *testing.T) {
	testkind.Embedded(t, "another test starts an Apache server with multiRead limits")
	t.Parallel()

	checkRecursiveCommands(t, testzk.Embedded(t, 1, func(c *server.Config) {
		c.MaxMultiReadOps = multiReadMaxOps
		c.MaxMultiReadBytes = multiReadMaxBytes
	}))
}

// checkRecursiveCommands lists, exports and deletes a tree that has more znodes than a multiRead may read. One
// value and one child list are longer than its reply may be.
func checkRecursiveCommands(t *testing.T, servers string) {
	t.Helper()
	const children = 600
	large := strings.Repeat("x", 2*multiReadMaxBytes)

	writes := []ops.Op{
		ops.CreateOp("/app", nil, ops.CreateOptions{}),
		ops.CreateOp("/app/large", []byte(large), ops.CreateOptions{}),
	}
	for i := range children {
		writes = append(writes, ops.CreateOp(fmt.Sprintf("/app/child-%020d", i), []byte("v"), ops.CreateOptions{}))
	}
	must.Get(testzk.Dial(t, servers).Multi(t.Context(), writes))(t)

	listing := cmdtest.Run(t, 0, servers, "ls", "-R", "/app")
	assert.Equal(t, children, strings.Count(listing, "child-"), "children in the output of ls -R")

	file := filepath.Join(t.TempDir(), "app.json")
	cmdtest.Run(t, 0, servers, "export", "/app", file)
	export := string(must.Get(os.ReadFile(file))(t))
	assert.Equal(t, children, strings.Count(export, "child-"), "children in the export")
	assert.Contains(t, export, large, "export")

	cmdtest.Run(t, 0, servers, "rm", "-r", "/app")
	cmdtest.Run(t, exit.No, servers, "exists", "/app")
}
