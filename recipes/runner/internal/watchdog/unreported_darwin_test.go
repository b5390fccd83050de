package watchdog

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
)

// startSleeper runs a shell script in a new process group. The script must start "sleep" and print that process's PID,
// which startSleeper returns.
func startSleeper(t *testing.T, script string) int {
	t.Helper()
	sh := exec.Command("sh", "-c", script)
	sh.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := sh.StdoutPipe()
	if err == nil {
		err = sh.Start()
	}
	require.NoError(t, err, "starting the script")
	t.Cleanup(func() { _ = syscall.Kill(-sh.Process.Pid, syscall.SIGKILL) })

	var pid int
	_, err = fmt.Fscan(out, &pid)
	require.NoError(t, err, "Fscan")
	if pid != sh.Process.Pid {
		_ = sh.Wait() // once the shell has exited, its sleep process is an orphan
	}
	return pid
}

func isRunning(pid int) bool {
	state, err := exec.Command("ps", "-o", "state=", "-p", strconv.Itoa(pid)).Output()
	return err == nil && !strings.Contains(string(state), "Z")
}

func TestOrphanedJobIsTerminatedEvenIfItsPIDIsUnknown(t *testing.T) {
	const inOwnSession = "GUARD_TEST_SESSION"
	if os.Getenv(inOwnSession) == "" { // rerun in a new session, so that other tests' orphans are not mistaken for the job
		again := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
		again.Env, again.SysProcAttr = append(os.Environ(), inOwnSession+"=yes"), &syscall.SysProcAttr{Setsid: true}
		out, err := again.CombinedOutput()
		require.NoError(t, err, "running the test in a new session: %v", string(out))
		return
	}

	const orphan = `sleep 1000 & echo $!`
	older := startSleeper(t, orphan)
	requested := time.Now().Add(20 * time.Millisecond) // the macOS emulation reports start times with a resolution of 10 ms
	time.Sleep(time.Until(requested))
	job, neighbour := startSleeper(t, orphan), startSleeper(t, `echo $$; exec sleep 1000`)

	s := NewSupervisor(nil, func(Report) {}, func() []int { return nil })
	defer s.Close()
	s.TerminateOrphans(0, 0, requested, shutdown.Rules{Grace: time.Minute}, shutdown.Lease{})
	assert.False(t, isRunning(job), "the orphaned job must be terminated")
	assert.True(t, isRunning(older), "an older orphan must keep running")
	assert.True(t, isRunning(neighbour), "a process group with a live parent must keep running")
}
