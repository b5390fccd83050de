package watchdog

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Children normally reads a process's "children" files in /proc. Some kernels lack those files, so the fallback,
// snapshotChildren, scans all processes. Both functions must find the child.
func TestListingChildProcessesFindsRunningChild(t *testing.T) {
	child := exec.Command("sleep", "1000")
	require.NoError(t, child.Start())
	defer child.Wait()
	defer child.Process.Kill()
	want := []int{child.Process.Pid}
	if got := snapshotChildren()(os.Getpid()); !slices.Equal(got, want) {
		t.Errorf("a scan finds %v, want %v", got, want)
	}
	if got := Children(os.Getpid()); !slices.Equal(got, want) {
		t.Errorf("Children finds %v, want %v", got, want)
	}
}

func TestSystemdUnitMembershipIsDeterminedByCgroup(t *testing.T) {
	const unit = "1:cpu:/\n0::/system.slice/job.service\n"
	for groups, want := range map[string]bool{
		unit: true,
		"1:cpu:/low\n0::/system.slice/job.service/step\n": true,
		"1:cpu:/\n0::/user.slice/session-7.scope\n":       false,
		"1:cpu:/\n0::/system.slice/job.service-2.scope\n": false,
		"1:cpu:/\n0::/\n": false,
		"":                false, // the process's cgroup file is not readable
	} {
		assert.Equal(t, want, isWithinCgroups([]byte(groups), []byte(unit)), "isWithinCgroups(%q)", groups)
	}

	assert.True(t, isInOwnUnit(os.Getpid()), "isInOwnUnit of this process")
}
