//go:build linux || darwin

package sentinel

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A job that reads the terminal from the background stops its whole process group, including a sentinel that is
// still starting. Only a shell sentinel can block its parent, so the test matters most in 'make macos'.
func TestStartInGroupThatIsBeingStopped(t *testing.T) {
	// Under tmux, SIGTTIN is inherited as ignored. A handler makes exec reset it to the default.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTTIN)
	defer signal.Stop(signals)

	job := exec.CommandContext(t.Context(), "sleep", "600")
	job.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, job.Start())
	group := job.Process.Pid
	t.Cleanup(func() {
		_ = syscall.Kill(-group, syscall.SIGKILL)
		_ = job.Wait()
	})

	var status syscall.WaitStatus
	require.NoError(t, syscall.Kill(-group, syscall.SIGTTIN))
	_, err := syscall.Wait4(group, &status, syscall.WUNTRACED, nil)
	require.NoError(t, err)
	require.True(t, status.Stopped(), "SIGTTIN stops the job")

	for round := range 30 {
		var s *Sentinel
		started := make(chan error, 1)
		go func() {
			var err error
			s, err = Start(Options{Group: group, ForkName: "sentinel"})
			started <- err
		}()

		// The burst of signals ends, because a stopped job sends no more.
		for end := time.Now().Add(10 * time.Millisecond); time.Now().Before(end); {
			require.NoError(t, syscall.Kill(-group, syscall.SIGTTIN))
		}

		select {
		case err := <-started:
			require.NoError(t, err, "starting the sentinel in round %d", round)
			s.Finish()
		case <-time.After(30 * time.Second):
			t.Fatalf("Start did not return in round %d", round)
		}

		// The job may have been stopped for its lease, so Start must not resume it.
		continued, err := syscall.Wait4(group, &status, syscall.WNOHANG|syscall.WCONTINUED, nil)
		require.NoError(t, err)
		assert.Zero(t, continued, "PID of the resumed job in round %d", round)
	}
}
