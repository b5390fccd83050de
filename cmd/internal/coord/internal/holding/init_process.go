package holding

import (
	"strconv"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/procfs"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// initProgram matches the init programs that receive signals without a handler, through sigtimedwait or signalfd.
var initProgram = lazyregexp.New(`^(tini(-static)?|catatonit|(docker|dumb|podman)-init)$`)

// IsInitWithoutTermHandler reports whether pid is PID 1 and has no handler for SIGTERM. Linux discards the
// signal in that case, which is the usual state of a container's entrypoint script.
func IsInitWithoutTermHandler(pid int) bool {
	if pid != 1 || initProgram().MatchString(procfs.Status(pid, "Name")) {
		return false
	}

	caught, err := strconv.ParseUint(procfs.Status(pid, "SigCgt"), 16, 64) // fails without /proc
	return err == nil && caught&(1<<(syscall.SIGTERM-1)) == 0
}
