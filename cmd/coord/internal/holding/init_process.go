package holding

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// IsInitWithoutTermHandler reports whether pid is PID 1 and has no handler for SIGTERM. Linux discards the
// signal in that case, which is the usual state of a container's entrypoint script.
func IsInitWithoutTermHandler(pid int) bool {
	if pid != 1 {
		return false
	}
	if waitsIn, _ := os.ReadFile("/proc/1/wchan"); strings.Contains(string(waitsIn), "sigtimedwait") {
		return false // init programs such as tini receive signals without a handler
	}
	status, _ := os.ReadFile("/proc/1/status") // without /proc, the result is false
	_, mask, _ := strings.Cut(string(status), "\nSigCgt:")
	var caught uint64
	_, err := fmt.Sscanf(mask, "%x", &caught)
	return err == nil && caught&(1<<(syscall.SIGTERM-1)) == 0
}
