//go:build unix

package runner_test

import (
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/runner"
)

// envSpareWatchdog names an environment variable that makes the test's subprocess start a watchdog in advance. A
// watchdog is a process that supervises a command. The value "used" leaves the watchdog running. The values "stopped"
// and "killed" end it before the command starts.
const envSpareWatchdog = "RUNNER_TEST_PREPARED"

func prepareWatchdog(state string) {
	if state == "" {
		return
	}

	stop := runner.PrepareGuard()
	pid, err := runner.AwaitSpareGuard()
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
	case state == "stopped":
		stop()
	case state == "killed":
		for syscall.Kill(pid, syscall.SIGKILL) == nil { // repeat until the process has been reaped
			_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil)
			time.Sleep(time.Millisecond)
		}
	}
	fmt.Println(pid)
}

// A watchdog is a process that supervises a command. If a watchdog was started in advance and is alive, Run must use
// it. Otherwise, Run must start a new watchdog.
func TestRunReplacesDeadWatchdogProcess(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for _, state := range []string{"used", "stopped", "killed"} {
		t.Run(state, func(t *testing.T) {
			h := startHolder(t, `echo $PPID; echo $$; exec sleep 1000`, envSpareWatchdog+"="+state)
			pids := h.pids(t, 3)

			prepared, parent := pids[0], pids[1]
			used := state == "used"
			assert.Equal(t, used, parent == prepared, "whether the spare watchdog %v is the job's parent %v", prepared, parent)
			assert.Equal(t, used, isAlive(t, prepared), "whether the spare watchdog is alive")

			require.NoError(t, h.Process.Kill())
			h.assertExitBeforeRelease(t, pids[2:])
		})
	}
}
