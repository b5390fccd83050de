//go:build linux || darwin

package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

func TestInterruptedSweepPrintsItsResultsAndCleansUp(t *testing.T) {
	testkind.Embedded(t, "it starts its own servers")
	t.Parallel()
	// The first run fails, slowly enough for the progress bar to appear. The second ignores Ctrl-C and hangs.
	const script = `trap '' INT
		zooctl create /a || { sleep 0.5; exit 1; }
		zooctl create /b || { touch "$HOME/hanging"; sleep 1000; }`
	w := cmdtest.StartOnTerminal(t, "cluster", "run", "--sweep=error NoAuth", "--timeout=1h", "--", "sh", "-c", script)
	w.Expect("sweeping (1 failed) 1 of 2")
	w.Until("the second run", func() bool {
		_, err := os.Stat(filepath.Join(w.Home, "hanging"))
		return err == nil
	})
	w.Send("\x03")
	w.Expect("FAILED create /a")
	w.Expect("2 runs: 0 passed, 1 failed, 0 missed, 1 not run")
	w.ExpectCleanExit(130)
	if left, err := os.ReadDir(filepath.Join(w.Home, ".local/state/zooctl/clusters")); err != nil || len(left) > 0 {
		t.Errorf("remaining clusters: %v, %v", left, err)
	}
}

func TestSweepGivesFixedPortsToTheProxy(t *testing.T) {
	testkind.Embedded(t, "it starts its own servers")
	t.Parallel()
	port, err := testport.Reserve()
	if err != nil {
		t.Fatal(err)
	}
	out := cmdtest.Run(t, 1, "", "cluster", "run", "--sweep=error NoAuth", fmt.Sprint("--ports=", port), "--",
		"sh", "-c", fmt.Sprintf("zooctl -z 127.0.0.1:%d create /a", port))
	if want := fmt.Sprintf("run -n 1 -- zooctl proxy --fault 'error NoAuth at 1' --listen %d -- ", port); !strings.Contains(out, want) {
		t.Errorf("the output lacks %q", want)
	}
}
