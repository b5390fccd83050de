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

// envSpareWatchdog is the name of an environment variable. If it is set, the test's subprocess starts a watchdog (the
// process that supervises a job) ahead of time and prints the watchdog's PID. The value says what then happens to the
// watchdog: "used", "stopped" or "killed".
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

// A watchdog is a process that supervises a command, and it can be started before Run is called. Run must use that
// watchdog if it is alive, and start a new one otherwise.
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
