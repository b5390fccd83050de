package hold

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// hasFlockWaiter reports whether another process is blocked on this process's flock on f.
func hasFlockWaiter(_ context.Context, f *os.File) bool {
	raw, err := f.SyscallConn() // unlike Fd, it is safe while f is being closed
	if err != nil {
		return false
	}

	// Take the file's device and inode from fdinfo. On btrfs and overlayfs, stat reports a different device
	// than /proc/locks.
	var fdinfo []byte
	_ = raw.Control(func(fd uintptr) { fdinfo, _ = os.ReadFile(fmt.Sprintf("/proc/self/fdinfo/%d", fd)) })
	file := regexp.MustCompile(`[0-9a-f]+:[0-9a-f]+:[0-9]+`).Find(fdinfo)

	locks, _ := os.ReadFile("/proc/locks") // on error, report no waiter
	for line := range strings.Lines(string(locks)) {
		if words := strings.Fields(line); slices.Contains(words, "->") && slices.Contains(words, string(file)) {
			return true
		}
	}
	return false
}
