package runner

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// callerSettleTime is how long a caller that is still on a CPU, or waiting for one, has to reach its wait call.
const callerSettleTime = 200 * time.Millisecond

// callersWait reports whether the ancestors in this program's process group are all waiting for it to exit, as a
// script does. None of them can then read the terminal while a job has it.
func callersWait() bool {
	group := syscall.Getpgrp()
	for pid := os.Getppid(); pid > 0; {
		caller, exists := watchdog.Inspect(pid)
		if !exists || caller.Group != group {
			break
		}
		if !waitsForOnlyChild(pid) {
			return false
		}
		pid = caller.Parent
	}
	return true
}

// waitsForOnlyChild reports whether a process has one thread and one child, and is blocked until a child exits. It
// also returns true if /proc does not reveal what the process is blocked on.
func waitsForOnlyChild(pid int) bool {
	dir := "/proc/" + strconv.Itoa(pid)
	threads, _ := os.ReadDir(dir + "/task") // an error means that the process is hidden or gone
	if len(threads) > 1 || len(watchdog.Children(pid)) > 1 {
		return false
	}

	for end := time.Now().Add(callerSettleTime); time.Now().Before(end); time.Sleep(time.Millisecond) {
		before, _ := watchdog.Inspect(pid)
		data, _ := os.ReadFile(dir + "/wchan") // the kernel function in which it sleeps, or "0"
		after, _ := watchdog.Inspect(pid)

		switch function := string(data); {
		case isBusy(before) || isBusy(after):
		case function == "" || function == "0":
			return true
		default:
			// zsh and timeout(1) wait for SIGCHLD instead of calling wait.
			return strings.HasPrefix(function, "do_wait") || strings.Contains(function, "sigsuspend")
		}
	}
	return false
}

func isBusy(p watchdog.Process) bool { return p.State == 'R' || p.State == 'D' }
