package runner

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/selfsignal"
	"github.com/zooctl/zooctl/recipes/runner/internal/guard"
)

// The requests that read and set the modes of a terminal; the second drains
// its output first.
const (
	getModes = unix.TCGETS
	setModes = unix.TCSETSW
)

// ignoredAmong returns the signals that this program ignores. signal.Ignored misses inherited signals of job control.
func ignoredAmong(signals ...syscall.Signal) []os.Signal {
	status, _ := os.ReadFile("/proc/self/status") // without it, none counts as ignored
	_, rest, _ := strings.Cut(string(status), "\nSigIgn:\t")
	field, _, _ := strings.Cut(rest, "\n")
	mask, _ := strconv.ParseUint(field, 16, 64)
	var ignored []os.Signal
	for _, s := range signals {
		if mask&(1<<(s-1)) != 0 {
			ignored = append(ignored, s)
		}
	}
	return ignored
}

// stopSelf stops this program as Ctrl-Z would, and returns when it continues. Without a shell that could
// continue it, the kernel does not stop it.
func stopSelf() { selfsignal.Raise(syscall.SIGTSTP) }

func isStopped(pid int) bool {
	p, _ := guard.Inspect(pid)
	return p.State == 'T' || p.State == 0
}

// stuckInVfork reports whether a process waits for a child that was stopped between vfork and exec. The
// process cannot stop meanwhile, so the kernel does not report that Ctrl-Z has stopped the command.
func stuckInVfork(pid int) bool {
	p, _ := guard.Inspect(pid)
	return p.State == 'D' && slices.ContainsFunc(guard.Children(pid), func(child int) bool {
		c, _ := guard.Inspect(child)
		return c.State == 'T'
	})
}
