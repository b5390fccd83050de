//go:build unix

package watchdog

import (
	"bytes"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

func TestZombieProcessGroupIsNotReportedAsPermissionDenied(t *testing.T) {
	job := exec.Command("true")
	job.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, job.Start())
	defer job.Wait()
	testwait.Until(t, "the process is a zombie", func() bool {
		state := must.Get(exec.Command("ps", "-o", "state=", "-p", strconv.Itoa(job.Process.Pid)).Output())(t)
		return bytes.Contains(state, []byte("Z"))
	})
	assert.False(t, isSignalDenied(-job.Process.Pid), "isSignalDenied for a process group that has exited")
}
