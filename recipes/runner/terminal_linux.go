package runner

import (
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// The ioctl requests that get and set terminal modes. setModes drains pending output first.
const (
	getModes = unix.TCGETS
	setModes = unix.TCSETSW
)

// isIgnored reports whether this program ignores s. signal.Ignored misses job control signals that were
// inherited as ignored.
func isIgnored(s syscall.Signal) bool { return ownprocess.IsIgnored(s) }

// restoreDefault restores the default action of an ignored signal, which package os/signal cannot do.
func restoreDefault(s syscall.Signal) { ownprocess.RestoreDefault(s) }

// stopSelf suspends this program as Ctrl-Z would, and returns when it is resumed. In an orphaned process
// group, which no shell could resume, the kernel discards the signal.
func stopSelf() { ownprocess.Raise(syscall.SIGTSTP) }

func isStopped(pid int) bool {
	p, _ := watchdog.Inspect(pid)
	return p.State == 'T'
}

// processAndDescendants returns a process and its descendants.
func processAndDescendants(pid int) (all []watchdog.Process) {
	if p, exists := watchdog.Inspect(pid); exists && pid > 0 {
		all = append(all, p)
		for _, child := range watchdog.Children(pid) {
			all = append(all, processAndDescendants(child)...)
		}
	}
	return all
}

// continueStopped resumes the stopped members of group in the process tree rooted at mainProcess. Sending
// SIGCONT to the whole group would also discard a stop signal that its signal sentinel has just received.
func continueStopped(mainProcess, group int) {
	for _, p := range processAndDescendants(mainProcess) {
		if p.Group == group && p.State == 'T' {
			_ = syscall.Kill(p.PID, syscall.SIGCONT) // it may have exited
		}
	}
}

// hasDescendantIn reports whether mainProcess or one of its descendants is in the given process group.
func hasDescendantIn(mainProcess, group int) bool {
	return slices.ContainsFunc(processAndDescendants(mainProcess), func(p watchdog.Process) bool { return p.Group == group })
}
