//go:build linux || darwin

package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// After Ctrl-C, "cluster run --sweep" must print the results so far and remove its temporary cluster.
func TestInterruptedFaultInjectionRunPrintsPartialResults(t *testing.T) {
	testkind.Embedded(t, "it starts its own servers")
	t.Parallel()

	// zooctl runs this script once per injected fault. The first such run fails. The second passes, slowly enough for
	// zooctl to print its progress. The third ignores Ctrl-C and hangs.
	const script = `trap '' INT
		zooctl create /a || exit 1
		zooctl create /slow || sleep 0.5
		zooctl create /b || { touch "$HOME/hanging"; sleep 1000; }`
	w := cmdtest.StartOnTerminal(t, "cluster", "run", "--sweep=error NoAuth create", "--timeout=1h", "--", "sh", "-ec", script)
	w.Expect("failed create /a")
	w.Expect("left), runs to go: 1")
	w.Until("the third run hangs", func() bool {
		_, err := os.Stat(filepath.Join(w.Home, "hanging"))
		return err == nil
	})

	w.Send("\x03")
	w.Expect("FAILED create /a")
	w.Expect("3 runs: 1 passed, 1 failed, 0 missed, 1 not run")
	w.ExpectCleanExit(130)
	assert.Empty(t, must.Get(os.ReadDir(filepath.Join(w.Home, ".local/state/zooctl/clusters")))(t), "remaining clusters")
}

func TestPortsFlagSetsListenPortOfFaultInjectionProxy(t *testing.T) {
	testkind.Embedded(t, "it starts its own servers")
	t.Parallel()
	port, err := testport.Reserve()
	require.NoError(t, err)
	out := cmdtest.Run(t, 1, "", "cluster", "run", "--sweep=error NoAuth", "--timeout=3m", fmt.Sprint("--ports=", port), "--",
		"sh", "-c", fmt.Sprintf("zooctl -z 127.0.0.1:%d create /a", port))
	assert.Contains(t, out, fmt.Sprintf("run -n 1 -- zooctl proxy --fault 'error NoAuth create /a at 1' --listen %d -- ", port), "reproduction command")
}
