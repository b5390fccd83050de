package server_test

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// To simulate a full disk, the test fills a small tmpfs in a private mount namespace.
func TestFullDiskStopsTheServerAndLosesNothing(t *testing.T) {
	if dir := os.Getenv(dirEnv); dir != "" {
		mount := func(flags uintptr, size string) {
			require.NoError(t, unix.Mount("tmpfs", dir, "tmpfs", flags, size))
		}
		mount(0, "size=20m")
		fillDisk(t, dir, unix.ENOSPC, func() {}, func() { mount(unix.MS_REMOUNT, "size=200m") })
		return
	}

	own := &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}}
	probe := exec.Command("mount", "-t", "tmpfs", "tmpfs", t.TempDir())
	probe.SysProcAttr = own
	if out, err := probe.CombinedOutput(); err != nil {
		t.Skipf("needs a file system in a user namespace: %v %s", err, out)
	}

	assert.NoError(t, runInSubprocess(t, own))
}
