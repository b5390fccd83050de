package procfs

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

func TestChildIsDescribedUntilItIsReaped(t *testing.T) {
	child := exec.Command("sleep", "1000")
	child.Env = []string{"A=1", "B=two words"}
	require.NoError(t, child.Start())
	defer child.Process.Kill()
	pid := child.Process.Pid

	var stat Stat
	testwait.Until(t, "the child sleeps", func() bool {
		stat, _ = ReadStat(pid)
		return stat.Name == "sleep" && stat.State == 'S'
	})
	assert.Equal(t, os.Getpid(), stat.Parent, "Parent")
	assert.Equal(t, syscall.Getpgrp(), stat.Group, "Group")
	assert.Positive(t, stat.StartTime, "StartTime")
	assert.False(t, stat.IsFork, "IsFork after exec")
	assert.False(t, stat.IsZombie(), "IsZombie of a running process")
	assert.Equal(t, child.Env, Environ(pid), "Environ")
	assert.Equal(t, strconv.Itoa(pid), Status(pid, "Pid"), "the status field Pid")
	assert.Empty(t, Status(pid, "Pi"), "a status field that does not exist")

	require.NoError(t, child.Process.Kill())
	testwait.Until(t, "the child is a zombie", func() bool {
		stat, _ = ReadStat(pid)
		return stat.IsZombie()
	})

	child.Wait()
	_, exists := ReadStat(pid)
	assert.False(t, exists, "ReadStat finds the reaped child")
}

func TestAncestorsLeadFromTheParentToTheTop(t *testing.T) {
	pids := Ancestors()

	require.NotEmpty(t, pids, "Ancestors")
	assert.Equal(t, os.Getppid(), pids[0], "the first ancestor")
	assert.Contains(t, []string{"0", ""}, Status(pids[len(pids)-1], "PPid"), "the parent of the last ancestor")
}

// FuzzProcessName checks that parseStat never mistakes part of a process name for another field of /proc/PID/stat.
// A process can choose any name.
func FuzzProcessName(f *testing.F) {
	for _, name := range []string{"sleep", "", "a) Z 1 1 (", "x\n)"} {
		f.Add(name)
	}

	f.Fuzz(func(t *testing.T, name string) {
		parseStat([]byte(name))

		stat, ok := parseStat([]byte("7 (" + name + ") S 5 6" + strings.Repeat(" 1", 45) + "\n"))
		assert.True(t, ok, "parseStat with the name %q: success", name)
		assert.Equal(t, name, stat.Name, "parseStat with the name %q: Name", name)
		assert.Equal(t, 5, stat.Parent, "parseStat with the name %q: Parent", name)
		assert.Equal(t, 6, stat.Group, "parseStat with the name %q: Group", name)
		assert.False(t, stat.IsZombie(), "parseStat with the name %q: IsZombie", name)
	})
}
