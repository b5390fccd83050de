package holding

import (
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// initProgram matches the init programs that receive signals without a handler, through sigtimedwait or signalfd.
var initProgram = lazyregexp.New(`\t(tini(-static)?|catatonit|(docker|dumb|podman)-init)$`)

// IsInitWithoutTermHandler reports whether pid is PID 1 and has no handler for SIGTERM. Linux discards the
// signal in that case, which is the usual state of a container's entrypoint script.
func IsInitWithoutTermHandler(pid int) bool {
	if pid != 1 {
		return false
	}
	status, _ := os.ReadFile("/proc/1/status") // without /proc, the result is false
	if name, _, _ := strings.Cut(string(status), "\n"); initProgram().MatchString(name) {
		return false
	}
	_, mask, _ := strings.Cut(string(status), "\nSigCgt:")
	var caught uint64
	_, err := fmt.Sscanf(mask, "%x", &caught)
	return err == nil && caught&(1<<(syscall.SIGTERM-1)) == 0
}
