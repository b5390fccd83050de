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

// restoreDefault gives an ignored signal its default action, for which Go has no call.
func restoreDefault(s syscall.Signal) { ownprocess.RestoreDefault(s) }

// stopSelf stops this program as Ctrl-Z would, and returns when it continues. Without a shell that could
// continue it, the kernel does not stop it.
func stopSelf() { ownprocess.Raise(syscall.SIGTSTP) }

func isStopped(pid int) bool {
	p, _ := watchdog.Inspect(pid)
	return p.State == 'T'
}

// tree returns a process and its descendants.
func tree(pid int) (all []watchdog.Process) {
	if p, exists := watchdog.Inspect(pid); exists && pid > 0 {
		all = append(all, p)
		for _, child := range watchdog.Children(pid) {
			all = append(all, tree(child)...)
		}
	}
	return all
}

// continueStopped resumes the stopped members of group in the process tree rooted at first. Sending SIGCONT
// to the whole group would also discard a stop signal that its signal sentinel has just received.
func continueStopped(first, group int) {
	for _, p := range tree(first) {
		if p.Group == group && p.State == 'T' {
			_ = syscall.Kill(p.PID, syscall.SIGCONT) // it may have exited
		}
	}
}

// hasDescendantIn reports whether first or one of its descendants is in group.
func hasDescendantIn(first, group int) bool {
	return slices.ContainsFunc(tree(first), func(p watchdog.Process) bool { return p.Group == group })
}
