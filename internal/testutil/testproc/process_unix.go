//go:build unix

package testproc

import (
	"bytes"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// IsAlive reports whether a process exists and is not a zombie.
func IsAlive(pid int) bool {
	if syscall.Kill(pid, 0) == syscall.ESRCH { //nolint:errorlint // it is a bare number
		return false
	}
	state, _ := stateAndParent(pid)
	return state != "" && state[0] != 'Z'
}

// IsStopped reports whether a signal has stopped a process.
func IsStopped(pid int) bool {
	state, _ := stateAndParent(pid)
	return strings.HasPrefix(state, "T")
}

// Parent returns the id of a process's parent.
func Parent(t testing.TB, pid int) int {
	t.Helper()
	_, parent := stateAndParent(pid)
	if parent == 0 {
		t.Fatalf("process %d has no parent", pid)
	}
	return parent
}

func stateAndParent(pid int) (state string, parent int) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		text, _ = exec.Command("ps", "-o", "state=", "-o", "ppid=", "-p", strconv.Itoa(pid)).Output() // the output is empty if the process does not exist
	}
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 2 {
		return "", 0
	}
	parent, _ = strconv.Atoi(fields[1])
	return fields[0], parent
}
