package runner

import (
	"fmt"
	"os/exec"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A start script dies with its watchdog, just when this program looks for the processes that must receive SIGTERM.
func TestListingFindsTheStepOfAScriptThatIsReapedMeanwhile(t *testing.T) {
	tracker := adoptOrphans(envRun+"=test", false)
	defer tracker.stopTracking()

	script := exec.Command("sh", "-c", "sleep 1000 & echo $!; wait")
	script.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	output, err := script.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, script.Start())
	defer func() { _ = syscall.Kill(-script.Process.Pid, syscall.SIGKILL) }()
	tracker.setNoWatchdog(script.Process.Pid)

	var step int
	_, err = fmt.Fscan(output, &step)
	require.NoError(t, err, "read the PID of the step")

	reapScript := sync.OnceFunc(func() {
		assert.NoError(t, script.Process.Kill(), "kill the script")
		assert.Error(t, script.Wait(), "status of the script")
	})
	children := tracker.childrenFrom(func() []int {
		defer reapScript()
		return listChildren()
	})
	assert.Contains(t, children, step, "processes of the job")
}

func TestListingIsRepeatedOnlyWhileChildrenDisappear(t *testing.T) {
	tracker := adoptOrphans(envRun+"=test", false)
	defer tracker.stopTracking()

	gone := exec.Command("true")
	require.NoError(t, gone.Run())

	for want, pid := range map[int]int{1: syscall.Getpid(), maxListings: gone.Process.Pid} {
		listings := 0
		tracker.childrenFrom(func() []int {
			listings++
			return []int{pid}
		})
		assert.Equal(t, want, listings, "listings")
	}
}
