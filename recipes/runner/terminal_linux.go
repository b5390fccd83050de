package runner

import (
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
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
